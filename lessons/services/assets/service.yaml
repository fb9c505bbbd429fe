apiVersion: v1
kind: Service
metadata:
  name: web
spec:
  # The Service leads to the Pods with this label.
  selector:
    app: website
  ports:
    # Clients connect to port, and arrive at the Pod's targetPort.
    - port: 80
      targetPort: 80
