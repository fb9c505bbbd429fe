# Lists every field of the API, except the unimplemented fields in packages/apiserver/src/unimplemented/gaps.ts.
# api-fields.test.ts checks this list.
#
# Each key names the package (or a folder in its src/) that acts on the listed fields, or sets them, as Kubernetes does. Validating,
# defaulting or printing a field does not count as acting on it, unless the field has no other purpose. Three keys are special, and their
# entries also cover all nested fields:
#   missing-without-warning  kubelab lacks the field, and cannot warn because it is not part of a manifest, such as a field of a status
#   stored-for-others        Kubernetes only stores the field, for clients or add-ons such as CSI sidecars
#   unused-upstream          Kubernetes ignores, rejects or never sets the field too

api:
  Condition: lastTransitionTime message observedGeneration reason status type
  Status: code details message reason status
  StatusCause: field message reason
  StatusDetails: causes group kind name retryAfterSeconds uid

api/apply:
  ManagedFieldsEntry: apiVersion fieldsType fieldsV1 manager operation subresource time
  ObjectMeta: managedFields

api/discovery:
  APIGroup: name preferredVersion versions
  APIGroupList: groups
  APIResource: categories group kind name namespaced shortNames singularName storageVersionHash verbs version
  APIResourceList: groupVersion resources
  APIVersions: serverAddressByClientCIDRs versions
  GroupVersionForDiscovery: groupVersion version
  ServerAddressByClientCIDR: clientCIDR serverAddress

api/helpers:
  DeviceClassSpec: extendedResourceName
  DeviceTaint: effect key value
  DeviceTaintRuleSpec: deviceSelector taint
  DeviceTaintSelector: device driver pool
  DeviceToleration: effect key operator value
  EndpointConditions: ready serving terminating
  FlowSchemaCondition: lastTransitionTime
  NamespaceCondition: lastTransitionTime
  NodeSelector: nodeSelectorTerms
  NodeSelectorRequirement: key
  NodeSelectorTerm: matchExpressions matchFields
  PersistentVolumeClaimCondition: lastTransitionTime
  PersistentVolumeClaimSpec: accessModes resources selector storageClassName volumeAttributesClassName volumeMode
  PersistentVolumeSpec: accessModes capacity storageClassName volumeAttributesClassName
  PodSpec: nodeSelector overhead
  ResourcePool: generation
  ServicePort: targetPort
  StatefulSetCondition: lastTransitionTime
  StorageClass: allowedTopologies
  Taint: effect key value
  Toleration: effect key operator value
  TopologySelectorLabelRequirement: key values
  TopologySelectorTerm: matchLabelExpressions
  VolumeResourceRequirements: requests

api/kinds:
  ConfigMap: immutable
  DeviceTaintSelector: all
  JobSpec: manualSelector
  ObjectFieldSelector: apiVersion
  PersistentVolumeClaimStatus: allocatedResources
  PodSpec: serviceAccount
  ResourceQuotaSpec: scopeSelector scopes
  ScopeSelector: matchExpressions
  ScopedResourceSelectorRequirement: operator scopeName values
  Secret: immutable stringData
  ServiceSpec: allocateLoadBalancerNodePorts

api/network:
  ClientIPConfig: timeoutSeconds
  Endpoint: conditions hints
  EndpointHints: forNodes forZones
  LoadBalancerIngress: ipMode
  NetworkPolicySpec: policyTypes
  PodDNSConfig: nameservers
  PodSpec: dnsPolicy
  ServiceSpec: clusterIP clusterIPs externalIPs externalName healthCheckNodePort internalTrafficPolicy
    loadBalancerSourceRanges sessionAffinity sessionAffinityConfig
  SessionAffinityConfig: clientIP

api/selectors:
  LabelSelector: matchExpressions matchLabels
  LabelSelectorRequirement: key operator values
  NodeSelectorRequirement: operator values

apiserver:
  ApiextensionsV1ServiceReference: name namespace path port
  ApiextensionsV1WebhookClientConfig: caBundle service url
  DeleteOptions: apiVersion dryRun gracePeriodSeconds ignoreStoreReadErrorWithClusterBreakingPotential kind orphanDependents preconditions
    propagationPolicy
  Info: buildDate compiler emulationMajor emulationMinor gitCommit gitTreeState gitVersion goVersion major minCompatibilityMajor
    minCompatibilityMinor minor platform
  ListMeta: continue remainingItemCount resourceVersion shardInfo
  ObjectMeta: annotations creationTimestamp deletionGracePeriodSeconds deletionTimestamp finalizers generateName generation labels
    name namespace resourceVersion uid
  Preconditions: resourceVersion uid
  ShardInfo: selector
  UserInfo: extra groups uid username
  WatchEvent: object type

apiserver/admission:
  ApplyConfiguration: expression
  AuditAnnotation: key valueExpression
  CertificateSigningRequestCondition: lastTransitionTime
  ExpressionWarning: fieldRef warning
  JSONPatch: expression
  LimitRangeItem: default defaultRequest max maxLimitRequestRatio min type
  LimitRangeSpec: limits
  MatchCondition: expression name
  MatchResources: excludeResourceRules matchPolicy namespaceSelector objectSelector resourceRules
  MutatingAdmissionPolicyBindingSpec: matchResources paramRef policyName
  MutatingAdmissionPolicySpec: failurePolicy matchConditions matchConstraints mutations paramKind reinvocationPolicy variables
  MutatingWebhook: admissionReviewVersions clientConfig failurePolicy matchConditions matchPolicy name namespaceSelector
    objectSelector reinvocationPolicy rules sideEffects timeoutSeconds
  MutatingWebhookConfiguration: webhooks
  Mutation: applyConfiguration jsonPatch patchType
  NamedRuleWithOperations: apiGroups apiVersions operations resourceNames resources scope
  Overhead: podFixed
  ParamKind: apiVersion kind
  ParamRef: name namespace parameterNotFoundAction selector
  PodSpec: automountServiceAccountToken priorityClassName
  PriorityClass: globalDefault preemptionPolicy value
  ResourceQuotaSpec: hard
  RuleWithOperations: apiGroups apiVersions operations resources scope
  RuntimeClass: overhead scheduling
  Scheduling: nodeSelector tolerations
  ServiceAccount: automountServiceAccountToken imagePullSecrets
  StorageClass: allowVolumeExpansion
  TypeChecking: expressionWarnings
  ValidatingAdmissionPolicyBindingSpec: matchResources paramRef policyName validationActions
  ValidatingAdmissionPolicySpec: auditAnnotations failurePolicy matchConditions matchConstraints paramKind validations variables
  ValidatingAdmissionPolicyStatus: observedGeneration typeChecking
  ValidatingWebhook: admissionReviewVersions clientConfig failurePolicy matchConditions matchPolicy name namespaceSelector
    objectSelector rules sideEffects timeoutSeconds
  ValidatingWebhookConfiguration: webhooks
  Validation: expression message messageExpression reason
  Variable: expression name

apiserver/aggregation:
  APIServiceCondition: lastTransitionTime message reason status type
  APIServiceSpec: caBundle group groupPriorityMinimum insecureSkipTLSVerify service version versionPriority
  APIServiceStatus: conditions
  ApiregistrationV1ServiceReference: name namespace port

apiserver/authz:
  AggregationRule: clusterRoleSelectors
  ClusterRole: aggregationRule rules
  ClusterRoleBinding: roleRef subjects
  FieldSelectorAttributes: rawSelector requirements
  FieldSelectorRequirement: key operator values
  LabelSelectorAttributes: rawSelector requirements
  NonResourceAttributes: path verb
  PolicyRule: apiGroups nonResourceURLs resourceNames resources verbs
  ResourceAttributes: fieldSelector group labelSelector name namespace resource subresource verb version
  Role: rules
  RoleBinding: roleRef subjects
  RoleRef: apiGroup kind name
  Subject: apiGroup kind name namespace

apiserver/custom-resources:
  CustomResourceColumnDefinition: description format jsonPath name priority type
  CustomResourceConversion: strategy webhook
  CustomResourceDefinitionCondition: lastTransitionTime message reason status type
  CustomResourceDefinitionNames: categories kind listKind plural shortNames singular
  CustomResourceDefinitionSpec: conversion group names scope versions
  CustomResourceDefinitionStatus: acceptedNames conditions storedVersions
  CustomResourceDefinitionVersion: additionalPrinterColumns deprecated deprecationWarning name schema selectableFields served
    storage subresources
  CustomResourceSubresourceScale: labelSelectorPath specReplicasPath statusReplicasPath
  CustomResourceSubresources: scale status
  CustomResourceValidation: openAPIV3Schema
  JSONSchemaProps: additionalProperties allOf anyOf default enum exclusiveMaximum exclusiveMinimum format items maxItems maxLength
    maxProperties maximum minItems minLength minProperties minimum multipleOf not nullable oneOf pattern properties required type
    uniqueItems x-kubernetes-embedded-resource x-kubernetes-int-or-string x-kubernetes-list-map-keys x-kubernetes-list-type
    x-kubernetes-map-type x-kubernetes-preserve-unknown-fields x-kubernetes-validations
  SelectableField: jsonPath
  ValidationRule: fieldPath message messageExpression optionalOldSelf reason rule
  WebhookConversion: clientConfig conversionReviewVersions

apiserver/flow-control:
  ExemptPriorityLevelConfiguration: lendablePercent nominalConcurrencyShares
  FlowDistinguisherMethod: type
  FlowSchemaCondition: message reason status type
  FlowSchemaSpec: distinguisherMethod matchingPrecedence priorityLevelConfiguration rules
  FlowSchemaStatus: conditions
  FlowcontrolV1Subject: group kind serviceAccount user
  GroupSubject: name
  LimitResponse: queuing type
  LimitedPriorityLevelConfiguration: borrowingLimitPercent lendablePercent limitResponse nominalConcurrencyShares
  NonResourcePolicyRule: nonResourceURLs verbs
  PolicyRulesWithSubjects: nonResourceRules resourceRules subjects
  PriorityLevelConfigurationReference: name
  PriorityLevelConfigurationSpec: exempt limited type
  QueuingConfiguration: handSize queueLengthLimit queues
  ResourcePolicyRule: apiGroups clusterScope namespaces resources verbs
  ServiceAccountSubject: name namespace
  UserSubject: name

apiserver/outbound:
  ServiceReference: name namespace path port
  WebhookClientConfig: caBundle service url

apiserver/services:
  IPAddressSpec: parentRef
  ParentReference: group name namespace resource
  ServiceCIDRSpec: cidrs
  ServiceSpec: ipFamilies ipFamilyPolicy

apiserver/subresources:
  Binding: target
  BoundObjectReference: apiVersion kind name uid
  Eviction: deleteOptions
  PodDisruptionBudgetSpec: unhealthyPodEvictionPolicy
  ScaleSpec: replicas
  ScaleStatus: replicas selector
  TokenRequestSpec: audiences boundObjectRef expirationSeconds
  TokenRequestStatus: expirationTimestamp token

apiserver/virtual:
  NonResourceRule: nonResourceURLs verbs
  ResourceRule: apiGroups resourceNames resources verbs
  SelfSubjectAccessReviewSpec: nonResourceAttributes resourceAttributes
  SelfSubjectReviewStatus: userInfo
  SelfSubjectRulesReviewSpec: namespace
  SubjectAccessReviewSpec: extra groups nonResourceAttributes resourceAttributes uid user
  SubjectAccessReviewStatus: allowed denied reason
  SubjectRulesReviewStatus: evaluationError incomplete nonResourceRules resourceRules
  TokenReviewSpec: audiences token
  TokenReviewStatus: audiences authenticated error user

cel:
  DeviceAttribute: bool bools int ints string strings version versions

client:
  LeaseSpec: acquireTime holderIdentity leaseDurationSeconds leaseTransitions renewTime

controller-manager:
  EndpointPort: protocol
  ReplicaSetCondition: lastTransitionTime message reason status type
  ReplicationControllerCondition: lastTransitionTime message reason status type

controller-manager/certificates:
  CertificateSigningRequestCondition: lastUpdateTime message reason status type
  CertificateSigningRequestSpec: expirationSeconds extra groups request signerName usages username
  CertificateSigningRequestStatus: certificate conditions

controller-manager/cron-job:
  CronJobSpec: concurrencyPolicy failedJobsHistoryLimit jobTemplate schedule startingDeadlineSeconds successfulJobsHistoryLimit
    suspend timeZone
  CronJobStatus: active lastScheduleTime lastSuccessfulTime
  JobTemplateSpec: metadata spec

controller-manager/daemon-set:
  DaemonSetSpec: minReadySeconds selector template updateStrategy
  DaemonSetStatus: collisionCount currentNumberScheduled desiredNumberScheduled numberAvailable numberMisscheduled numberReady
    numberUnavailable observedGeneration updatedNumberScheduled
  DaemonSetUpdateStrategy: rollingUpdate type
  RollingUpdateDaemonSet: maxSurge maxUnavailable

controller-manager/deployment:
  DeploymentCondition: lastTransitionTime lastUpdateTime message reason status type
  DeploymentSpec: minReadySeconds paused progressDeadlineSeconds replicas revisionHistoryLimit selector strategy template
  DeploymentStatus: availableReplicas collisionCount conditions observedGeneration readyReplicas replicas terminatingReplicas
    unavailableReplicas updatedReplicas
  DeploymentStrategy: rollingUpdate type
  RollingUpdateDeployment: maxSurge maxUnavailable

controller-manager/disruption:
  PodDisruptionBudgetSpec: maxUnavailable minAvailable selector
  PodDisruptionBudgetStatus: conditions currentHealthy desiredHealthy disruptedPods disruptionsAllowed expectedPods observedGeneration

controller-manager/endpoint-slice:
  ServiceSpec: publishNotReadyAddresses trafficDistribution

controller-manager/endpoint-slice-mirroring:
  EndpointAddress: hostname ip nodeName targetRef
  EndpointPort: name port
  EndpointSubset: addresses notReadyAddresses ports
  Endpoints: subsets

controller-manager/ephemeral-volume:
  EphemeralVolumeSource: volumeClaimTemplate
  PersistentVolumeClaimTemplate: metadata spec

controller-manager/garbage-collector:
  ObjectMeta: ownerReferences
  OwnerReference: apiVersion blockOwnerDeletion kind name uid

controller-manager/horizontal-pod-autoscaler:
  ContainerResourceMetricSource: container name target
  ContainerResourceMetricStatus: container current name
  ExternalMetricSource: metric target
  ExternalMetricStatus: current metric
  HPAScalingPolicy: periodSeconds type value
  HPAScalingRules: policies selectPolicy stabilizationWindowSeconds tolerance
  HorizontalPodAutoscalerBehavior: scaleDown scaleUp
  HorizontalPodAutoscalerCondition: lastTransitionTime message reason status type
  HorizontalPodAutoscalerSpec: behavior maxReplicas metrics minReplicas scaleTargetRef
  HorizontalPodAutoscalerStatus: conditions currentMetrics currentReplicas desiredReplicas lastScaleTime observedGeneration
  MetricIdentifier: name selector
  MetricSpec: containerResource external object pods resource type
  MetricStatus: containerResource external object pods resource type
  MetricTarget: averageUtilization averageValue type value
  MetricValueStatus: averageUtilization averageValue value
  ObjectMetricSource: describedObject metric target
  ObjectMetricStatus: current describedObject metric
  PodsMetricSource: metric target
  PodsMetricStatus: current metric
  ResourceMetricSource: name target
  ResourceMetricStatus: current name

controller-manager/job:
  JobCondition: lastProbeTime lastTransitionTime message reason status type
  JobSpec: activeDeadlineSeconds backoffLimit backoffLimitPerIndex completionMode completions managedBy maxFailedIndexes
    parallelism podFailurePolicy podReplacementPolicy selector successPolicy suspend template
  JobStatus: active completedIndexes completionTime conditions failed failedIndexes ready startTime succeeded terminating
    uncountedTerminatedPods
  PodFailurePolicy: rules
  PodFailurePolicyOnExitCodesRequirement: containerName operator values
  PodFailurePolicyOnPodConditionsPattern: status type
  PodFailurePolicyRule: action onExitCodes onPodConditions
  SuccessPolicy: rules
  SuccessPolicyRule: succeededCount succeededIndexes
  UncountedTerminatedPods: failed succeeded

controller-manager/namespace:
  NamespaceCondition: message reason status type
  NamespaceSpec: finalizers
  NamespaceStatus: conditions phase

controller-manager/optional/csi:
  AttachedVolume: devicePath name
  NodeStatus: volumesAttached
  VolumeAttachmentSource: persistentVolumeName
  VolumeAttachmentSpec: nodeName source

controller-manager/optional/devices:
  DeviceTaint: timeAdded
  DeviceTaintRuleStatus: conditions
  DeviceToleration: tolerationSeconds
  PodResourceClaim: name resourceClaimName resourceClaimTemplateName
  PodResourceClaimStatus: name resourceClaimName
  PodStatus: resourceClaimStatuses
  ResourceClaimTemplateSpec: metadata spec

controller-manager/optional/storage-migration:
  CustomResourceDefinitionCondition: observedGeneration
  GroupResource: group resource
  StorageVersionMigrationSpec: resource
  StorageVersionMigrationStatus: conditions resourceVersion

controller-manager/persistent-volume:
  ObjectReference: name namespace uid
  PersistentVolumeClaimSpec: volumeName
  PersistentVolumeClaimStatus: accessModes capacity currentVolumeAttributesClassName phase
  PersistentVolumeSpec: claimRef persistentVolumeReclaimPolicy
  PersistentVolumeStatus: lastPhaseTransitionTime message phase reason
  StorageClass: mountOptions provisioner reclaimPolicy volumeBindingMode

controller-manager/replica-set:
  ReplicaSetSpec: minReadySeconds replicas selector template
  ReplicaSetStatus: availableReplicas conditions fullyLabeledReplicas observedGeneration readyReplicas replicas terminatingReplicas
  ReplicationControllerSpec: minReadySeconds replicas selector template
  ReplicationControllerStatus: availableReplicas conditions fullyLabeledReplicas observedGeneration readyReplicas replicas

controller-manager/resource-quota:
  ResourceQuotaStatus: hard used

controller-manager/service-account-tokens:
  ServiceAccount: secrets

controller-manager/service-cidrs:
  ServiceCIDRStatus: conditions

controller-manager/service-load-balancer:
  LoadBalancerIngress: ip
  LoadBalancerStatus: ingress
  ServiceSpec: loadBalancerClass loadBalancerIP
  ServiceStatus: conditions loadBalancer

controller-manager/shared:
  ControllerRevision: data revision
  CrossVersionObjectReference: apiVersion kind name
  DaemonSetSpec: revisionHistoryLimit
  OwnerReference: controller
  PodTemplateSpec: metadata spec
  ServicePort: appProtocol
  ServiceSpec: selector
  StatefulSetSpec: revisionHistoryLimit

controller-manager/stateful-set:
  RollingUpdateStatefulSetStrategy: maxUnavailable partition
  StatefulSetCondition: message reason status type
  StatefulSetOrdinals: start
  StatefulSetPersistentVolumeClaimRetentionPolicy: whenDeleted whenScaled
  StatefulSetSpec: minReadySeconds ordinals persistentVolumeClaimRetentionPolicy podManagementPolicy replicas selector serviceName
    template updateStrategy volumeClaimTemplates
  StatefulSetStatus: availableReplicas collisionCount conditions currentReplicas currentRevision observedGeneration readyReplicas
    replicas updateRevision updatedReplicas
  StatefulSetUpdateStrategy: rollingUpdate type

controller-manager/taint-eviction:
  Toleration: tolerationSeconds

controller-manager/ttl-after-finished:
  JobSpec: ttlSecondsAfterFinished

controller-manager/volume-protection:
  ModifyVolumeStatus: targetVolumeAttributesClassName
  PersistentVolumeClaimCondition: message reason status
  PersistentVolumeClaimStatus: modifyVolumeStatus

dns:
  Endpoint: hostname

ingress:
  HTTPIngressPath: backend path pathType
  HTTPIngressRuleValue: paths
  IngressBackend: service
  IngressClassSpec: controller
  IngressLoadBalancerIngress: hostname ip
  IngressLoadBalancerStatus: ingress
  IngressRule: host http
  IngressServiceBackend: name port
  IngressSpec: defaultBackend ingressClassName rules tls
  IngressStatus: loadBalancer
  IngressTLS: hosts secretName
  ServiceBackendPort: name number

kube-proxy:
  DiscoveryV1EndpointPort: name port protocol
  Endpoint: addresses nodeName
  EndpointSlice: addressType endpoints ports
  ForNode: name
  ForZone: name
  IPBlock: cidr except
  NetworkPolicyEgressRule: ports to
  NetworkPolicyIngressRule: from ports
  NetworkPolicyPeer: ipBlock namespaceSelector podSelector
  NetworkPolicyPort: endPort port protocol
  NetworkPolicySpec: egress ingress podSelector
  ServicePort: name nodePort port protocol
  ServiceSpec: externalTrafficPolicy ports type

kubelet:
  AppArmorProfile: localhostProfile type
  Capabilities: add drop
  ConfigMapEnvSource: name optional
  ConfigMapKeySelector: key name optional
  Container: args command env envFrom image imagePullPolicy lifecycle livenessProbe name ports readinessProbe resizePolicy
    resources restartPolicy restartPolicyRules securityContext startupProbe stdin stdinOnce terminationMessagePath
    terminationMessagePolicy tty volumeDevices volumeMounts workingDir
  ContainerImage: names sizeBytes
  ContainerPort: containerPort hostIP hostPort name protocol
  ContainerResizePolicy: resourceName restartPolicy
  ContainerRestartRule: action exitCodes
  ContainerRestartRuleOnExitCodes: operator values
  ContainerState: running terminated waiting
  ContainerStateRunning: startedAt
  ContainerStateTerminated: containerID exitCode finishedAt message reason startedAt
  ContainerStateWaiting: message reason
  ContainerStatus: allocatedResources allocatedResourcesStatus containerID image imageID lastState name ready resources restartCount
    started state stopSignal user volumeMounts
  ContainerUser: linux
  DaemonEndpoint: Port
  EnvFromSource: configMapRef prefix secretRef
  EnvVar: name value valueFrom
  EnvVarSource: configMapKeyRef fieldRef fileKeyRef resourceFieldRef secretKeyRef
  EphemeralContainer: args command env envFrom image imagePullPolicy name securityContext stdin stdinOnce targetContainerName
    terminationMessagePath terminationMessagePolicy tty volumeDevices volumeMounts workingDir
  ExecAction: command
  FileKeySelector: key optional path volumeName
  GRPCAction: mode port service
  HTTPGetAction: host httpHeaders path port protocol scheme
  HTTPHeader: name value
  HostAlias: hostnames ip
  HostIP: ip
  Lifecycle: postStart preStop stopSignal
  LifecycleHandler: exec httpGet sleep tcpSocket
  LinuxContainerUser: gid supplementalGroups uid
  LocalObjectReference: name
  NodeAddress: address type
  NodeCondition: lastHeartbeatTime lastTransitionTime message reason status type
  NodeDaemonEndpoints: kubeletEndpoint
  NodeFeatures: supplementalGroupsPolicy
  NodeRuntimeHandler: features name
  NodeRuntimeHandlerFeatures: recursiveReadOnlyMounts userNamespaces
  NodeSpec: podCIDR podCIDRs
  NodeStatus: addresses allocatable capacity conditions daemonEndpoints declaredFeatures features images nodeInfo runtimeHandlers
    volumesInUse
  NodeSystemInfo: architecture bootID containerRuntimeVersion kernelVersion kubeProxyVersion kubeletVersion machineID operatingSystem
    osImage runningInUserNamespace swap systemUUID
  NodeSwapStatus: capacity
  ObjectFieldSelector: fieldPath
  PodCondition: lastTransitionTime message observedGeneration reason status type
  PodDNSConfig: options searches
  PodDNSConfigOption: name value
  PodIP: ip
  PodOS: name
  PodReadinessGate: conditionType
  PodSecurityContext: appArmorProfile fsGroup fsGroupChangePolicy runAsGroup runAsNonRoot runAsUser seLinuxOptions seccompProfile
    supplementalGroups supplementalGroupsPolicy sysctls
  PodSpec: activeDeadlineSeconds containers dnsConfig enableServiceLinks ephemeralContainers hostAliases hostIPC
    hostNetwork hostPID hostUsers hostname hostnameOverride imagePullSecrets initContainers nodeName os readinessGates resourceClaims resources
    restartPolicy runtimeClassName securityContext serviceAccountName setHostnameAsFQDN shareProcessNamespace subdomain
    terminationGracePeriodSeconds volumes
  PodStatus: allocatedResources conditions containerStatuses ephemeralContainerStatuses hostIP hostIPs initContainerStatuses message
    observedGeneration phase podIP podIPs qosClass reason resources startTime
  Probe: exec failureThreshold grpc httpGet initialDelaySeconds periodSeconds successThreshold tcpSocket
    terminationGracePeriodSeconds timeoutSeconds
  ResourceFieldSelector: containerName divisor resource
  ResourceHealth: health message resourceID
  ResourceRequirements: claims limits requests
  ResourceStatus: name resources
  RuntimeClass: handler
  SELinuxOptions: level role type user
  SeccompProfile: localhostProfile type
  Secret: type
  SecretEnvSource: name optional
  SecretKeySelector: key name optional
  SecurityContext: allowPrivilegeEscalation appArmorProfile capabilities privileged procMount readOnlyRootFilesystem runAsGroup
    runAsNonRoot runAsUser seLinuxOptions seccompProfile
  SleepAction: seconds
  Sysctl: name value
  TCPSocketAction: host port
  VolumeMountStatus: mountPath name readOnly recursiveReadOnly

kubelet/optional/certificates:
  ClusterTrustBundleProjection: labelSelector name optional signerName
  ClusterTrustBundleSpec: signerName trustBundle
  PodCertificateProjection: keyType maxExpirationSeconds signerName userAnnotations
  PodCertificateRequest: status
  PodCertificateRequestSpec: maxExpirationSeconds nodeName nodeUID podName podUID serviceAccountName serviceAccountUID signerName
    stubPKCS10Request unverifiedUserAnnotations
  PodCertificateRequestStatus: beginRefreshAt certificateChain conditions notAfter

kubelet/optional/csi:
  CSIDriverSpec: attachRequired fsGroupPolicy podInfoOnMount requiresRepublish serviceAccountTokenInSecrets tokenRequests
    nodeAllocatableUpdatePeriodSeconds volumeLifecycleModes
  CSIPersistentVolumeSource: driver fsType nodeExpandSecretRef nodePublishSecretRef nodeStageSecretRef readOnly volumeAttributes
    volumeHandle
  CSIVolumeSource: driver fsType nodePublishSecretRef readOnly volumeAttributes
  SecretReference: name namespace
  StorageV1TokenRequest: audience expirationSeconds
  VolumeAttachmentStatus: attachError attached attachmentMetadata
  VolumeError: errorCode message

kubelet/optional/devices:
  CoreV1ResourceClaim: name request

kubelet/volumes:
  ConfigMap: binaryData data
  ClusterTrustBundleProjection: path user
  ConfigMapProjection: items name optional
  ConfigMapVolumeSource: defaultMode defaultUser items name optional
  DownwardAPIProjection: items
  DownwardAPIVolumeFile: fieldRef mode path resourceFieldRef user
  DownwardAPIVolumeSource: defaultMode defaultUser items
  EmptyDirVolumeSource: medium mode sizeLimit
  HostPathVolumeSource: path type
  ImageVolumeSource: pullPolicy reference
  KeyToPath: key mode path user
  LocalVolumeSource: fsType path
  NFSVolumeSource: path readOnly server
  PersistentVolumeClaimCondition: type
  PersistentVolumeClaimStatus: allocatedResourceStatuses conditions
  PersistentVolumeClaimVolumeSource: claimName readOnly
  PersistentVolumeSpec: csi hostPath local mountOptions nfs volumeMode
  PodCertificateProjection: certificateChainPath credentialBundlePath keyPath user
  ProjectedVolumeSource: defaultMode defaultUser sources
  Secret: data
  SecretProjection: items name optional
  SecretVolumeSource: defaultMode defaultUser items optional secretName
  ServiceAccountTokenProjection: audience expirationSeconds path user
  Volume: configMap csi downwardAPI emptyDir ephemeral hostPath image name nfs persistentVolumeClaim projected secret
  VolumeDevice: devicePath name
  VolumeMount: mountPath mountPropagation name readOnly recursiveReadOnly subPath subPathExpr
  VolumeProjection: clusterTrustBundle configMap downwardAPI podCertificate secret serviceAccountToken

scheduler:
  Affinity: nodeAffinity podAffinity podAntiAffinity
  NodeAffinity: preferredDuringSchedulingIgnoredDuringExecution requiredDuringSchedulingIgnoredDuringExecution
  NodePodPreemptionPolicy: disableResizePreemption
  NodeSpec: podPreemptionPolicy taints unschedulable
  PodAffinity: preferredDuringSchedulingIgnoredDuringExecution requiredDuringSchedulingIgnoredDuringExecution
  PodAffinityTerm: labelSelector matchLabelKeys mismatchLabelKeys namespaceSelector namespaces topologyKey
  PodAntiAffinity: preferredDuringSchedulingIgnoredDuringExecution requiredDuringSchedulingIgnoredDuringExecution
  PodSchedulingGate: name
  PodSchedulingGroup: podGroupName
  PodSpec: affinity preemptionPolicy priority schedulerName schedulingGates schedulingGroup tolerations topologySpreadConstraints
  PodStatus: nominatedNodeName
  PreferredSchedulingTerm: preference weight
  TopologySpreadConstraint: labelSelector matchLabelKeys maxSkew minDomains nodeAffinityPolicy nodeTaintsPolicy topologyKey
    whenUnsatisfiable
  WeightedPodAffinityTerm: podAffinityTerm weight

scheduler/core:
  GangSchedulingPolicy: minCount
  PodGroupSchedulingConstraints: topology
  PodGroupSchedulingPolicy: gang
  PodGroupSpec: schedulingConstraints schedulingPolicy
  TopologyConstraint: key

scheduler/filters:
  CSIDriverSpec: storageCapacity
  CSIStorageCapacity: capacity maximumVolumeSize nodeTopology storageClassName
  PersistentVolumeSpec: nodeAffinity
  VolumeNodeAffinity: required

scheduler/optional/csi:
  CSIDriverSpec: preventPodSchedulingIfMissing
  CSINodeDriver: allocatable name
  CSINodeSpec: drivers
  VolumeNodeResources: count

scheduler/optional/devices:
  AllocationResult: allocationTimestamp devices nodeSelector
  CELDeviceSelector: expression
  CapacityRequestPolicy: default validRange validValues
  CapacityRequestPolicyRange: max min step
  CapacityRequirements: requests
  ContainerExtendedResourceRequest: containerName requestName resourceName
  Counter: value
  CounterRequirement: value
  CounterSet: counters name
  Device: allNodes allowMultipleAllocations attributes bindingConditions bindingFailureConditions bindsToNode capacity
    consumesCounters name nodeName nodeSelector taints
  DeviceAllocationConfiguration: opaque requests source
  DeviceAllocationResult: config results
  DeviceCapacity: requestPolicy value
  DeviceClaim: config constraints requests
  DeviceClaimConfiguration: opaque requests
  DeviceClassConfiguration: opaque
  DeviceClassSpec: config selectors
  DeviceConstraint: distinctAttribute matchAttribute requests
  DeviceCounterConsumption: counterSet counters
  DeviceRequest: exactly firstAvailable name
  DeviceRequestAllocationResult: adminAccess bindingConditions bindingFailureConditions consumedCapacity device driver pool request
    shareID skipNodeOperations tolerations
  DeviceSelector: cel
  DeviceSubRequest: allocationMode capacity count deviceClassName name selectors tolerations
  ExactDeviceRequest: adminAccess allocationMode capacity count deviceClassName selectors tolerations
  PodExtendedResourceClaimStatus: requestMappings resourceClaimName
  PodStatus: extendedResourceClaimStatus
  ResourceClaimConsumerReference: name resource uid
  ResourceClaimSpec: devices
  ResourceClaimStatus: allocation reservedFor
  ResourcePool: name resourceSliceCount
  ResourceSliceSpec: allNodes devices driver nodeName nodeSelector perDeviceNodeSelection pool sharedCounters skipNodeOperations

missing-without-warning:
  PodGroup: status
  CompositePodGroup: status
  EvictionRequest: status
  LifecycleV1alpha1Eviction: status
  DeviceRequestAllocationResult: consumedCounters
  CSINode: status
  NodeRuntimeHandlerFeatures: cgroupNamespaces
  PersistentVolumeClaimStatus: healthStatus
  PodStatus: extraNodeAllocatableResources volumeStatuses
  ResourcePoolStatusRequest: status
  StorageVersion: status
  SubjectAccessReviewStatus: conditionalDecision evaluationError
  VolumeMountStatus: volumeStatus

stored-for-others:
  CSINodeDriver: nodeID topologyKeys
  CSIPersistentVolumeSource: controllerExpandSecretRef controllerPublishSecretRef
  CertificateSigningRequestSpec: uid
  ComponentStatus: conditions
  DiscoveryV1EndpointPort: appProtocol
  Endpoint: targetRef zone
  EndpointPort: appProtocol
  Event: action count eventTime firstTimestamp involvedObject lastTimestamp message reason related reportingComponent
    reportingInstance series source type
  IngressClassSpec: parameters
  IngressLoadBalancerIngress: ports
  JSONSchemaProps: description example externalDocs title
  LoadBalancerIngress: hostname ports
  ModifyVolumeStatus: status
  NodeSpec: providerID
  ObjectReference: apiVersion fieldPath kind resourceVersion
  OpaqueDeviceConfiguration: driver parameters
  PersistentVolumeClaimCondition: lastProbeTime
  PersistentVolumeClaimSpec: dataSource dataSourceRef
  PodCertificateRequestStatus: notBefore
  PodGroupSchedulingPolicy: basic
  PodGroupSpec: disruptionMode workloadRef
  PodTemplate: template
  PriorityClass: description
  ResourceClaimConsumerReference: apiGroup
  ResourceClaimStatus: devices
  StorageClass: parameters
  Taint: timeAdded
  VolumeAttachmentSource: inlineVolumeSpec
  VolumeAttachmentSpec: attacher
  VolumeAttachmentStatus: detachError
  VolumeAttributesClass: driverName parameters
  VolumeError: time
  WorkloadSpec: compositePodGroupTemplates controllerRef podGroupTemplates

unused-upstream:
  APIGroup: serverAddressByClientCIDRs
  ContainerStateTerminated: signal
  CustomResourceDefinitionSpec: preserveUnknownFields
  CustomResourceDefinitionStatus: observedGeneration
  DaemonSetStatus: conditions
  Endpoint: deprecatedTopology
  EphemeralContainer: lifecycle livenessProbe ports readinessProbe resizePolicy resources restartPolicy restartPolicyRules
    startupProbe
  HorizontalPodAutoscalerCondition: observedGeneration
  JSONSchemaProps: $ref $schema additionalItems definitions dependencies id patternProperties
  ListMeta: selfLink
  NodeSpec: configSource externalID
  NodeStatus: config phase
  ObjectMeta: selfLink
  PersistentVolumeSpec: cephfs flocker glusterfs photonPersistentDisk quobyte rbd scaleIO storageos
  PodCondition: lastProbeTime
  PodStatus: resize
  PriorityLevelConfigurationStatus: conditions
  ValidatingAdmissionPolicyStatus: conditions
  Volume: cephfs flocker gitRepo glusterfs photonPersistentDisk quobyte rbd scaleIO storageos
  VolumeResourceRequirements: limits
