# The README's installation: npm builds a clone of the last commit, with empty caches, and installs a copy for all users.

git clone --quiet "$root" "$work/clone"
empty_home
check_global_install --install-links "$work/clone"
expect "the clone is unchanged" "" "$(git -C "$work/clone" status --porcelain)"
rm -rf "$work/clone"
succeeds "kq without the clone" "$work/prefix/bin/kq" version
