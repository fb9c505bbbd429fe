apiVersion: v1
kind: ConfigMap
metadata:
  name: settings
data:
  greeting: good morning
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: app
spec:
  selector:
    matchLabels: {app: app}
  template:
    metadata:
      labels: {app: app}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: app
          image: localhost/kubelab-toolbox:1
          command: [sleep, infinity]
          # One key of the ConfigMap as a variable.
          env:
            - name: GREETING
              valueFrom:
                configMapKeyRef: {name: settings, key: greeting}
          # Each key of the ConfigMap as a file in /settings.
          volumeMounts:
            - {name: settings, mountPath: /settings}
      volumes:
        - name: settings
          configMap: {name: settings}
