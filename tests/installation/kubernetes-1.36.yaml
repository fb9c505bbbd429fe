# Objects in the versions that Kubernetes 1.38 has removed, or no longer stores. kubernetes-1.36.ts uses them.
apiVersion: scheduling.k8s.io/v1alpha2
kind: Workload
metadata: {name: old}
spec:
  podGroupTemplates:
    - {name: workers, schedulingPolicy: {gang: {minCount: 2}}, disruptionMode: PodGroup}
---
apiVersion: scheduling.k8s.io/v1alpha2
kind: PodGroup
metadata: {name: old}
spec:
  podGroupTemplateRef: {workload: {workloadName: old, podGroupTemplateName: workers}}
  schedulingPolicy: {gang: {minCount: 2}}
  disruptionMode: PodGroup
---
apiVersion: resource.k8s.io/v1beta1
kind: DeviceClass
metadata: {name: old, labels: {dropped: later}}
spec: {}
---
apiVersion: resource.k8s.io/v1beta1
kind: ResourceClaim
metadata: {name: old}
spec:
  devices:
    requests: [{name: gpu, deviceClassName: old}]
---
apiVersion: resource.k8s.io/v1beta1
kind: ResourceSlice
metadata: {name: old}
spec:
  driver: gpu.example.com
  allNodes: true
  pool: {name: all, generation: 1, resourceSliceCount: 1}
  devices:
    - name: gpu-0
      basic:
        nodeAllocatableResourceMappings: {cpu: {allocationMultiplier: '2'}}
---
apiVersion: resource.k8s.io/v1beta2
kind: DeviceTaintRule
metadata: {name: old}
spec:
  deviceSelector: {driver: gpu.example.com}
  taint: {key: example.com/hot, effect: NoSchedule}
---
apiVersion: storage.k8s.io/v1beta1
kind: VolumeAttributesClass
metadata: {name: old}
driverName: disks.example.com
parameters: {speed: fast}
---
apiVersion: storagemigration.k8s.io/v1beta1
kind: StorageVersionMigration
metadata: {name: old}
spec:
  resource: {group: '', resource: limitranges}
