#!/bin/bash
# This is the name of the object.
sed -i "s/text: '[^}]*}/text: 'Hello, ' + name + '!' }/" controller.mjs
./deploy
