#!/bin/sh
# Links node_modules/.bin/node to the Node.js that npm installed for this machine. npm can delete that link
# when it skips the Node.js packages for other platforms, because those packages also declare a program called
# "node".
cd "$(dirname -- "$0")/../node_modules/.bin" 2>/dev/null || exit 0
for found in ../node-*/bin/node; do
  # Check that the binary runs, because some systems lack the dynamic loader or the libatomic that it needs.
  if "$found" --version >/dev/null 2>&1; then exec ln -sf "$found" node; fi
done
rm -f node
