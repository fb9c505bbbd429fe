apiVersion: lessons.kubelab.dev/v1
kind: Greeting
metadata:
  name: first
spec:
  who: world
---
apiVersion: lessons.kubelab.dev/v1
kind: Greeting
metadata:
  name: second
spec:
  who: moon
