name: Bug report
description: Something does not work, or behaves differently from Kubernetes
body:
  - type: markdown
    attributes:
      value: >-
        Do not post kubeconfigs, backups, saves or dashboard URLs with a `?key=`, because they contain credentials.
        To report a vulnerability, follow SECURITY.md instead.
  - type: textarea
    id: steps
    attributes:
      label: Steps to reproduce
      description: The commands that you ran, starting with `kubelab up`, and any manifests or configuration files.
    validations:
      required: true
  - type: textarea
    id: result
    attributes:
      label: What happened, and what did you expect?
      description: Include the full error message. If Kubernetes behaves differently, say which version.
    validations:
      required: true
  - type: textarea
    id: doctor
    attributes:
      label: Output of `kubelab doctor`
      description: If you use only Docker Compose, paste the output of `docker version` and `docker compose version` instead.
      render: text
    validations:
      required: true
  - type: input
    id: version
    attributes:
      label: kubelab version and operating system
      description: In a clone, `git rev-parse --short HEAD` prints the commit.
    validations:
      required: true
  - type: textarea
    id: logs
    attributes:
      label: Logs
      description: If a lab is running, add the output of `kubelab status`. `kubelab export-logs DIR` collects all logs and redacts Secrets; review them before you attach them.
