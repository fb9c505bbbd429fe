apiVersion: v1
kind: Pod
metadata:
  name: greeter
spec:
  serviceAccountName: greeter
  terminationGracePeriodSeconds: 1
  containers:
    - name: greeter
      image: localhost/kubelab-toolbox:1
      command: [node, /app/controller.mjs]
      env:
        # This makes Node.js trust the API server's certificate.
        - {name: NODE_EXTRA_CA_CERTS, value: /var/run/secrets/kubernetes.io/serviceaccount/ca.crt}
      volumeMounts:
        - {name: app, mountPath: /app}
  volumes:
    - name: app
      configMap: {name: greeter-program}
