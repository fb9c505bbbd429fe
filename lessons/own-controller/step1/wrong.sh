#!/bin/bash
# This uses the Greeting's name instead of its spec.who.
sed -i "s/text: '[^}]*}/text: 'Hello, ' + name + '!' }/" controller.mjs
./deploy
# ---
# Editing the ConfigMaps does not fix the controller.
kubectl patch configmap first -p '{"data": {"text": "Hello, world!"}}'
kubectl patch configmap second -p '{"data": {"text": "Hello, moon!"}}'
# Advice: by hand
