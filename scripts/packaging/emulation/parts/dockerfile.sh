# `docker build` builds the Dockerfile, and the result runs.
#
# The guest has no network, so BUILDER names a local image: a minimal Debian 12, which the default builder is based on. It already
# has Deno and the locked dependencies, and a folder with the image's Debian packages is its only apt source.

. "$here/docker.sh"
packages=$(cd "$root" && scripts/deno eval "import { BASE } from './scripts/packaging/image.ts'; console.log(...BASE)")
unpack_debian builder bookworm --customize-hook="chroot \"\$1\" sh -c 'cd /srv && apt-get download $packages'"
needs apt-utils
(cd builder/srv && apt-ftparchive packages . >Packages)
echo 'deb [trusted=yes] copy:/srv ./' >builder/etc/apt/sources.list
quietly env -u KQ_DENO "KQ_CACHE=$work/builder/root/.cache/kq" "$root/scripts/deno" --version
# scripts/deno installs no Deno if the PATH has the right version.
[ -x builder/root/.cache/kq/deno-*/deno ] || cp "$(command -v deno)" builder/usr/bin/
# Deno stores packages under the name of their registry.
echo "registry=$(npm config get registry)" >builder/root/.npmrc

unpack_guest
tar -cf guest/builder.tar --numeric-owner -C builder .
mkdir guest/source
git -C "$root" ls-files -z | tar -c -C "$root" --null -T - | tar -x -C guest/source
boot_docker
quietly guest docker import /builder.tar builder
timeout_seconds=7200 requires "docker build" guest 'cd /source && docker build -t kq --build-arg BUILDER=builder .'
quietly guest docker run -d --name kq -p 127.0.0.1:9092:9092 -v kq:/data kq
daemon kq 'ready on' 'docker logs -f kq'
produce localhost:9092 1 100
expect_records "the built image serves records" localhost:9092 100
expect "COPY keeps the owner of the volume and the cache" "1000 1000" "$(output guest docker exec kq stat -c %u /data /cache | xargs)"
