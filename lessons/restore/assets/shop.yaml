apiVersion: apps/v1
kind: Deployment
metadata:
  name: shop
spec:
  selector:
    matchLabels: {app: shop}
  template:
    metadata:
      labels: {app: shop}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: shop
          image: localhost/kubelab-toolbox:1
          command: [sleep, infinity]
          envFrom:
            - secretRef: {name: shop-key}
