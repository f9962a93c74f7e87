# A production image would install the vendor's package instead of kmu.
FROM kmu AS kmu

FROM debian:stable-slim
RUN apt-get update && apt-get install --yes --no-install-recommends expect
COPY --from=kmu /kmu /usr/local/bin/kmu
RUN kmu install

COPY start.sh /
ENV HSM_IP=10.0.0.1 CO_PASSWORD=admin_pwd CU_PASSWORD=application_pwd
CMD ["/start.sh"]
