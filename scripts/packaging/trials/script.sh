# The bundled program, installed by Deno.

made script
PATH=$(dirname "$("$root/scripts/deno" eval 'console.log(Deno.execPath())')"):$PATH
empty_home
cd "$HOME"
cp "$package" .
quietly deno install -g -A -n kq ./kq.js
smoke "$HOME/.deno/bin/kq"
