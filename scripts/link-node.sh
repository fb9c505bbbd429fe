#!/bin/sh
# Links node_modules/.bin/node to the Node.js that npm installed for this machine. npm 9 and 10 delete that link when they skip the Node.js
# packages for other platforms, because those packages also declare a program called "node".
cd "$(dirname -- "$0")/../node_modules/.bin" 2>/dev/null || exit 0
for found in ../node-*/bin/node; do
  # Check that the binary runs, because Alpine and NixOS lack the dynamic loader that it needs.
  if "$found" --version >/dev/null 2>&1; then exec ln -sf "$found" node; fi
done
rm -f node
