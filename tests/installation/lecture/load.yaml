apiVersion: v1
kind: Pod
metadata: {name: load}
spec:
  nodeSelector: {kubernetes.io/hostname: node-1}
  containers:
    - name: load
      image: localhost/kubelab-toolbox:1
      command: [node, /app/load.mjs]
      volumeMounts: [{name: app, mountPath: /app}]
  volumes:
    - {name: app, configMap: {name: programs}}
