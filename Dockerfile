# Build a minimal image with the static kmu binary, its PKCS#11 library and the public CA certificates:
#
#   docker build --tag kmu .
#   docker run --interactive --rm kmu --ephemeral
#   docker run --interactive --tty --rm --volume kmu:/state kmu
#
# Build only the binary, which runs on any Linux:
#
#   docker build --target program --output . .
#
# Build only the PKCS#11 library, which needs glibc 2.28 or later:
#
#   docker build --target library --output . .
#
# Build only the Python wheel, which contains both:
#
#   docker build --target wheel --output . .
#
# To show the commit in `kmu --version`, add --build-arg KMU_BUILD_COMMIT=$(git rev-parse HEAD).
FROM rust:1-alpine AS build
# SQLite and AWS-LC are compiled from their C sources; AWS-LC needs the kernel's headers.
RUN apk add --no-cache ca-certificates linux-headers musl-dev
WORKDIR /kmu
COPY . .
ARG KMU_BUILD_COMMIT
RUN cargo build --profile dist --locked -p kmu && mkdir /state && chmod 700 /state

FROM scratch AS program
COPY --from=build /kmu/target/dist/kmu /kmu

# The library links to glibc dynamically, so build it against the oldest version that kmu supports.
FROM almalinux:8 AS build-library
RUN dnf install --assumeyes gcc
ENV RUSTUP_HOME=/usr/local/rustup CARGO_HOME=/usr/local/cargo PATH=/usr/local/cargo/bin:$PATH
COPY --from=rust:1 /usr/local/rustup /usr/local/rustup
COPY --from=rust:1 /usr/local/cargo /usr/local/cargo
WORKDIR /kmu
COPY . .
RUN cargo rustc --profile dist --locked -p kmu-pkcs11 --lib --crate-type cdylib

FROM scratch AS library
COPY --from=build-library /kmu/target/dist/libkmu_pkcs11.so /libkmu_pkcs11.so

FROM build-library AS build-wheel
RUN dnf install --assumeyes python3.11-pip && pip3.11 install maturin
ARG KMU_BUILD_COMMIT
RUN packaging/build-wheel --release --out /wheels

FROM scratch AS wheel
COPY --from=build-wheel /wheels /

FROM program
# For other images to copy. Unlike the program, the library needs glibc.
COPY --from=library /libkmu_pkcs11.so /libkmu_pkcs11.so
COPY --from=build /etc/ssl/certs/ca-certificates.crt /etc/ssl/certs/ca-certificates.crt
COPY LICENSE THIRD-PARTY-NOTICES /usr/share/doc/kmu/
COPY --from=build --chown=1000:1000 /state /state
# The image has no /tmp, and `replay` needs a scratch directory even if the checkout is read-only.
ENV KMU_STATE=/state TMPDIR=/state
USER 1000:1000
WORKDIR /state
VOLUME /state
ENTRYPOINT ["/kmu"]
