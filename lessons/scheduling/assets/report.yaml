apiVersion: v1
kind: Pod
metadata:
  name: report
spec:
  terminationGracePeriodSeconds: 1
  containers:
    - name: report
      image: localhost/kubelab-toolbox:1
      command: [sleep, infinity]
      resources:
        # Fractions of a CPU are written in millicores: 500m is half a CPU.
        requests: {cpu: 2}
