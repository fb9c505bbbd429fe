#!/bin/bash
sed -i "s/text: '[^}]*}/text: 'Hello, ' + greeting.spec.who + '!' }/" controller.mjs
./deploy
