apiVersion: apps/v1
kind: Deployment
metadata:
  name: web
spec:
  replicas: 3
  strategy:
    # These are the defaults. maxSurge is rounded up, and maxUnavailable down.
    rollingUpdate:
      maxSurge: 25% # how many extra Pods can exist
      maxUnavailable: 25% # how many replicas can be unavailable
  selector:
    matchLabels: {app: web}
  template:
    metadata:
      labels: {app: web}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: web
          image: localhost/kubelab-toolbox:1
          # A real release changes the image. Here a variable stands in for it: any change to the template has the same effect.
          env:
            - {name: VERSION, value: "1"}
            - {name: PORT, value: "8080"}
          command: [sh, -c, 'echo "version $VERSION" > /tmp/index.html; exec httpd -f -p $PORT -h /tmp']
          # A Pod is ready when this request succeeds.
          readinessProbe:
            httpGet: {path: /, port: 8080}
            periodSeconds: 1
---
apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  selector: {app: web}
  ports:
    - {port: 80, targetPort: 8080}
