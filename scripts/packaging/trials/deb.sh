# The deb is judged by lintian, and installed, used and purged in a new Debian.

needs lintian iproute2
debian_root
expect "lintian finds nothing" "" "$(output lintian --allow-root "$package" 2>&1 | grep -v '^N:')"
counted $apart sh -c "$enter" "$work/root" chroot "$work/root" env -i PATH=/usr/sbin:/usr/bin HOME=/root LANG=C.UTF-8 \
  sh /opt/trials/in_root.sh
