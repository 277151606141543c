# The one file, copied into an empty home.

made executable
empty_home
cp "$package" "$HOME/kq"
smoke "$HOME/kq"
