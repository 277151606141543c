# Installs what the parts of scripts/packaging/emulated need, into the project's cache.

cache=${KQ_CACHE:-${XDG_CACHE_HOME:-$HOME/.cache}/kq}

# installer CALL: prints the result of a function of scripts/harness/install/install.ts.
installer() {
  (cd "$root" && scripts/deno eval "import * as install from './scripts/harness/install/install.ts'; console.log(await install.$1)")
}

# from_conda PROGRAM PACKAGE=VERSION: puts the package's programs on the PATH.
from_conda() {
  local program
  program=$(installer "condaTool('$1', '$2')")
  PATH=${program%/*}:$PATH
}

# The Debian mirror that apt uses on this machine. It is empty on other systems.
debian_mirror() { apt-get indextargets --format '$(REPO_URI)' 'Label: Debian' | sed -n 1p; }

# unpack_debian FOLDER RELEASE MMDEBSTRAP_OPTION…: the system is built once for each set of options.
unpack_debian() {
  local folder=$1 release=$2 archive
  shift 2
  archive=$cache/$release-$(cksum <<<"$*" | cut -d ' ' -f 1).tar
  if [ ! -e "$archive" ]; then
    needs mmdebstrap
    [ -n "$(debian_mirror)" ] || quietly apt-get update
    [ -n "$(debian_mirror)" ] || skip "apt has no Debian mirror"
    mkdir -p "$cache"
    quietly unshare --mount mmdebstrap --format=tar --variant=minbase --dpkgopt=force-unsafe-io "$@" \
      "$release" "$archive.new" "$(debian_mirror)"
    mv "$archive.new" "$archive"
  fi
  mkdir -p "$folder"
  tar -xf "$archive" --numeric-owner -C "$folder"
}

# unpack_guest: Debian 13 with Docker, containerd and sshd becomes the folder guest.
unpack_guest() {
  # This kernel reads ext4 on NVMe without an initrd, so it gets the generator that takes the least time.
  unpack_debian guest trixie --include=linux-image-cloud-amd64,tiny-initramfs,kmod,iproute2,iptables,procps,openssh-server \
    --include=docker.io,docker-cli,docker-buildx,containernetworking-plugins,dnsmasq-base,xfsprogs,kcat
}
