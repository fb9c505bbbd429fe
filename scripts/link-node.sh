#!/bin/sh
# Links node_modules/.bin/node to the Node.js that npm installed for this machine. npm 9 and 10 delete that link, because the packages for
# other platforms, which they skip, also declare a program called "node".
cd "$(dirname -- "$0")/../node_modules/.bin" 2>/dev/null || exit 0
for found in ../node-*/bin/node; do
  # The binary does not run everywhere: Alpine and NixOS have no loader for it.
  if "$found" --version >/dev/null 2>&1; then exec ln -sf "$found" node; fi
done
rm -f node
