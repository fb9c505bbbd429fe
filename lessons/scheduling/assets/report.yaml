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
        # Parts of a CPU are written in thousandths: 500m is a half.
        requests: {cpu: 2}
