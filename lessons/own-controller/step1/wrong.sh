#!/bin/bash
# This uses the Greeting's name instead of its spec.who.
sed -i "s/text: '[^}]*}/text: 'Hello, ' + name + '!' }/" controller.mjs
./deploy
