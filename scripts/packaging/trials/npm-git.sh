# npm builds the last commit from a git URL, with empty caches, and installs it for all users.

packed
empty_home
check_global_install "git+file://$common/clone"
