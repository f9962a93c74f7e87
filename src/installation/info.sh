#!/bin/sh
# Archives a client's configuration, its logs, and the kmu and system versions for troubleshooting.
set -eu
client=$(basename "$0" | sed 's/[_-]info$//')
home=$(dirname "$0")/..
configuration=$home/etc/cloudhsm-$client.cfg
log=$(sed -n 's/.*"log_file": *"\([^"]*\)".*/\1/p' "$configuration")
log=${log:-$home/run/cloudhsm-$client.log}
place=${TMPDIR:-/tmp}
name=$client-data

folder=$(mktemp -d "$place/info.XXXXXX")
trap 'rm -rf "$folder"' EXIT
mkdir "$folder/$name"
for file in "$configuration" "$log"*; do
    if [ -f "$file" ]; then cp "$file" "$folder/$name"; fi
done
# Write the kmu and system versions to a file. Errors go into that file too instead of stopping the
# script, because some systems, such as macOS, have no /etc/os-release.
{
    "$home/bin/kmu" --version
    uname -a
    cat /etc/os-release
} > "$folder/$name/versions" 2>&1 || true
tar -czf "$folder/$name.tar.gz" -C "$folder" "$name"
mv -f "$folder/$name.tar.gz" "$place"
echo "$place/$name.tar.gz"
