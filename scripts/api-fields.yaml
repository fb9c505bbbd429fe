# Lists every field of the built-in kinds, except the unimplemented fields in packages/apiserver/src/unimplemented/gaps.ts.
# api-fields.test.ts checks this list.
#
# Each key names the package (or a folder in its src/) that acts on the listed fields as Kubernetes does. Validating, defaulting or printing
# a field does not count as acting on it, unless the field has no other purpose. Two keys are special, and their entries also cover all
# nested fields:
#   stored-for-others  Kubernetes only stores the field, for clients or add-ons such as CSI sidecars
#   unused-upstream    Kubernetes 1.36 ignores or rejects the field too

api/helpers:
  DeviceClassSpec: extendedResourceName
  DeviceTaint: effect key value
  DeviceTaintRuleSpec: deviceSelector taint
  DeviceTaintSelector: device driver pool
  DeviceToleration: effect key operator value
  EndpointConditions: ready serving terminating
  NodeSelector: nodeSelectorTerms
  NodeSelectorRequirement: key
  NodeSelectorTerm: matchExpressions matchFields
  PersistentVolumeClaimSpec: accessModes resources selector storageClassName volumeAttributesClassName volumeMode
  PersistentVolumeSpec: accessModes capacity storageClassName volumeAttributesClassName
  PodSpec: nodeSelector overhead
  ResourceV1beta2DeviceTaint: effect key value
  Taint: effect key value
  Toleration: effect key operator value
  VolumeResourceRequirements: requests

api/kinds:
  ConfigMap: immutable
  JobSpec: manualSelector
  ObjectFieldSelector: apiVersion
  PodSpec: serviceAccount
  ResourceQuotaSpec: scopeSelector scopes
  ScopeSelector: matchExpressions
  ScopedResourceSelectorRequirement: operator scopeName values
  Secret: immutable stringData
  ServiceSpec: allocateLoadBalancerNodePorts

api/selectors:
  LabelSelector: matchExpressions matchLabels
  LabelSelectorRequirement: key operator values
  NodeSelectorRequirement: operator values

apiserver:
  ApiextensionsV1ServiceReference: name namespace path port
  ApiextensionsV1WebhookClientConfig: caBundle service url

apiserver/admission:
  ApplyConfiguration: expression
  AuditAnnotation: key valueExpression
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
  ServiceReference: name namespace path port
  StorageClass: allowVolumeExpansion
  ValidatingAdmissionPolicyBindingSpec: matchResources paramRef policyName validationActions
  ValidatingAdmissionPolicySpec: auditAnnotations failurePolicy matchConditions matchConstraints paramKind validations variables
  ValidatingWebhook: admissionReviewVersions clientConfig failurePolicy matchConditions matchPolicy name namespaceSelector
    objectSelector rules sideEffects timeoutSeconds
  ValidatingWebhookConfiguration: webhooks
  Validation: expression message messageExpression reason
  Variable: expression name
  WebhookClientConfig: caBundle service url

apiserver/aggregation:
  APIServiceSpec: caBundle group groupPriorityMinimum insecureSkipTLSVerify service version versionPriority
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
  CustomResourceDefinitionNames: categories kind listKind plural shortNames singular
  CustomResourceDefinitionSpec: conversion group names scope versions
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
  FlowSchemaSpec: distinguisherMethod matchingPrecedence priorityLevelConfiguration rules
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
  TokenRequestSpec: audiences boundObjectRef expirationSeconds

apiserver/virtual:
  SelfSubjectAccessReviewSpec: nonResourceAttributes resourceAttributes
  SelfSubjectRulesReviewSpec: namespace
  SubjectAccessReviewSpec: extra groups nonResourceAttributes resourceAttributes uid user
  TokenReviewSpec: audiences token

cel:
  DeviceAttribute: bool int string version

client:
  LeaseSpec: acquireTime holderIdentity leaseDurationSeconds leaseTransitions renewTime

controller-manager:
  EndpointPort: protocol

controller-manager/certificates:
  CertificateSigningRequestSpec: expirationSeconds extra groups request signerName usages username

controller-manager/cron-job:
  CronJobSpec: concurrencyPolicy failedJobsHistoryLimit jobTemplate schedule startingDeadlineSeconds successfulJobsHistoryLimit
    suspend timeZone
  JobTemplateSpec: metadata spec

controller-manager/daemon-set:
  DaemonSetSpec: minReadySeconds selector template updateStrategy
  DaemonSetUpdateStrategy: rollingUpdate type
  RollingUpdateDaemonSet: maxSurge maxUnavailable

controller-manager/deployment:
  DeploymentSpec: minReadySeconds paused progressDeadlineSeconds replicas revisionHistoryLimit selector strategy template
  DeploymentStrategy: rollingUpdate type
  RollingUpdateDeployment: maxSurge maxUnavailable

controller-manager/disruption:
  PodDisruptionBudgetSpec: maxUnavailable minAvailable selector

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

controller-manager/horizontal-pod-autoscaler:
  ContainerResourceMetricSource: container name target
  ExternalMetricSource: metric target
  HPAScalingPolicy: periodSeconds type value
  HPAScalingRules: policies selectPolicy stabilizationWindowSeconds tolerance
  HorizontalPodAutoscalerBehavior: scaleDown scaleUp
  HorizontalPodAutoscalerSpec: behavior maxReplicas metrics minReplicas scaleTargetRef
  MetricIdentifier: name selector
  MetricSpec: containerResource external object pods resource type
  MetricTarget: averageUtilization averageValue type value
  ObjectMetricSource: describedObject metric target
  PodsMetricSource: metric target
  ResourceMetricSource: name target

controller-manager/job:
  JobSpec: activeDeadlineSeconds backoffLimit backoffLimitPerIndex completionMode completions managedBy maxFailedIndexes
    parallelism podFailurePolicy podReplacementPolicy selector successPolicy suspend template
  PodFailurePolicy: rules
  PodFailurePolicyOnExitCodesRequirement: containerName operator values
  PodFailurePolicyOnPodConditionsPattern: status type
  PodFailurePolicyRule: action onExitCodes onPodConditions
  SuccessPolicy: rules
  SuccessPolicyRule: succeededCount succeededIndexes

controller-manager/namespace:
  NamespaceSpec: finalizers

controller-manager/optional/csi:
  VolumeAttachmentSource: persistentVolumeName
  VolumeAttachmentSpec: nodeName source

controller-manager/optional/devices:
  DeviceTaint: timeAdded
  DeviceToleration: tolerationSeconds
  PodResourceClaim: name resourceClaimName resourceClaimTemplateName
  ResourceClaimTemplateSpec: metadata spec
  ResourceV1beta2DeviceTaint: timeAdded

controller-manager/persistent-volume:
  ObjectReference: name namespace uid
  PersistentVolumeClaimSpec: volumeName
  PersistentVolumeSpec: claimRef persistentVolumeReclaimPolicy
  StorageClass: mountOptions provisioner reclaimPolicy volumeBindingMode

controller-manager/replica-set:
  ReplicaSetSpec: minReadySeconds replicas selector template
  ReplicationControllerSpec: minReadySeconds replicas selector template

controller-manager/service-account-tokens:
  ServiceAccount: secrets

controller-manager/service-load-balancer:
  ServiceSpec: loadBalancerClass loadBalancerIP

controller-manager/shared:
  ControllerRevision: data revision
  CrossVersionObjectReference: apiVersion kind name
  DaemonSetSpec: revisionHistoryLimit
  PodTemplateSpec: metadata spec
  ServicePort: appProtocol targetPort
  ServiceSpec: selector
  StatefulSetSpec: revisionHistoryLimit

controller-manager/stateful-set:
  RollingUpdateStatefulSetStrategy: maxUnavailable partition
  StatefulSetOrdinals: start
  StatefulSetPersistentVolumeClaimRetentionPolicy: whenDeleted whenScaled
  StatefulSetSpec: minReadySeconds ordinals persistentVolumeClaimRetentionPolicy podManagementPolicy replicas selector serviceName
    template updateStrategy volumeClaimTemplates
  StatefulSetUpdateStrategy: rollingUpdate type

controller-manager/storage-version-migrator:
  GroupResource: group resource
  StorageVersionMigrationSpec: resource

controller-manager/taint-eviction:
  Toleration: tolerationSeconds

controller-manager/ttl-after-finished:
  JobSpec: ttlSecondsAfterFinished

dns:
  Endpoint: hostname
  ServiceSpec: externalName

ingress:
  HTTPIngressPath: backend path pathType
  HTTPIngressRuleValue: paths
  IngressBackend: service
  IngressClassSpec: controller
  IngressRule: host http
  IngressServiceBackend: name port
  IngressSpec: defaultBackend ingressClassName rules tls
  IngressTLS: hosts secretName
  ServiceBackendPort: name number

kube-proxy:
  ClientIPConfig: timeoutSeconds
  DiscoveryV1EndpointPort: name port protocol
  Endpoint: addresses conditions hints nodeName
  EndpointHints: forNodes forZones
  EndpointSlice: addressType endpoints ports
  ForNode: name
  ForZone: name
  IPBlock: cidr except
  NetworkPolicyEgressRule: ports to
  NetworkPolicyIngressRule: from ports
  NetworkPolicyPeer: ipBlock namespaceSelector podSelector
  NetworkPolicyPort: endPort port protocol
  NetworkPolicySpec: egress ingress podSelector policyTypes
  ServicePort: name nodePort port protocol
  ServiceSpec: clusterIP clusterIPs externalIPs externalTrafficPolicy healthCheckNodePort internalTrafficPolicy
    loadBalancerSourceRanges ports sessionAffinity sessionAffinityConfig type
  SessionAffinityConfig: clientIP

kubelet:
  AppArmorProfile: localhostProfile type
  Capabilities: add drop
  ConfigMapEnvSource: name optional
  ConfigMapKeySelector: key name optional
  Container: args command env envFrom image imagePullPolicy lifecycle livenessProbe name ports readinessProbe resizePolicy
    resources restartPolicy restartPolicyRules securityContext startupProbe stdin stdinOnce terminationMessagePath
    terminationMessagePolicy tty volumeDevices volumeMounts workingDir
  ContainerPort: containerPort hostIP hostPort name protocol
  ContainerResizePolicy: resourceName restartPolicy
  ContainerRestartRule: action exitCodes
  ContainerRestartRuleOnExitCodes: operator values
  EnvFromSource: configMapRef prefix secretRef
  EnvVar: name value valueFrom
  EnvVarSource: configMapKeyRef fieldRef fileKeyRef resourceFieldRef secretKeyRef
  EphemeralContainer: args command env envFrom image imagePullPolicy name securityContext stdin stdinOnce targetContainerName
    terminationMessagePath terminationMessagePolicy tty volumeDevices volumeMounts workingDir
  ExecAction: command
  FileKeySelector: key optional path volumeName
  GRPCAction: port service
  HTTPGetAction: host httpHeaders path port scheme
  HTTPHeader: name value
  HostAlias: hostnames ip
  Lifecycle: postStart preStop
  LifecycleHandler: exec httpGet sleep tcpSocket
  LocalObjectReference: name
  NodeSpec: podCIDR podCIDRs
  ObjectFieldSelector: fieldPath
  PodDNSConfig: nameservers options searches
  PodDNSConfigOption: name value
  PodOS: name
  PodReadinessGate: conditionType
  PodSecurityContext: appArmorProfile fsGroup fsGroupChangePolicy runAsGroup runAsNonRoot runAsUser seLinuxOptions seccompProfile
    supplementalGroups supplementalGroupsPolicy sysctls
  PodSpec: activeDeadlineSeconds containers dnsConfig dnsPolicy enableServiceLinks ephemeralContainers hostAliases hostIPC
    hostNetwork hostPID hostUsers hostname hostnameOverride imagePullSecrets initContainers nodeName os readinessGates resourceClaims resources
    restartPolicy runtimeClassName securityContext serviceAccountName setHostnameAsFQDN shareProcessNamespace subdomain
    terminationGracePeriodSeconds volumes
  Probe: exec failureThreshold grpc httpGet initialDelaySeconds periodSeconds successThreshold tcpSocket
    terminationGracePeriodSeconds timeoutSeconds
  ResourceFieldSelector: containerName divisor resource
  ResourceRequirements: claims limits requests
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

kubelet/optional/csi:
  CSIDriverSpec: attachRequired fsGroupPolicy podInfoOnMount requiresRepublish serviceAccountTokenInSecrets tokenRequests
    volumeLifecycleModes
  CSIPersistentVolumeSource: driver fsType nodeExpandSecretRef nodePublishSecretRef nodeStageSecretRef readOnly volumeAttributes
    volumeHandle
  CSIVolumeSource: driver fsType nodePublishSecretRef readOnly volumeAttributes
  SecretReference: name namespace
  StorageV1TokenRequest: audience expirationSeconds

kubelet/optional/devices:
  CoreV1ResourceClaim: name request

kubelet/volumes:
  ConfigMap: binaryData data
  ConfigMapProjection: items name optional
  ConfigMapVolumeSource: defaultMode items name optional
  DownwardAPIProjection: items
  DownwardAPIVolumeFile: fieldRef mode path resourceFieldRef
  DownwardAPIVolumeSource: defaultMode items
  EmptyDirVolumeSource: medium sizeLimit
  HostPathVolumeSource: path type
  ImageVolumeSource: pullPolicy reference
  KeyToPath: key mode path
  LocalVolumeSource: fsType path
  NFSVolumeSource: path readOnly server
  PersistentVolumeClaimVolumeSource: claimName readOnly
  PersistentVolumeSpec: csi hostPath local mountOptions nfs volumeMode
  ProjectedVolumeSource: defaultMode sources
  Secret: data
  SecretProjection: items name optional
  SecretVolumeSource: defaultMode items optional secretName
  ServiceAccountTokenProjection: audience expirationSeconds path
  Volume: configMap csi downwardAPI emptyDir ephemeral hostPath image name nfs persistentVolumeClaim projected secret
  VolumeDevice: devicePath name
  VolumeMount: mountPath mountPropagation name readOnly recursiveReadOnly subPath subPathExpr
  VolumeProjection: configMap downwardAPI secret serviceAccountToken

scheduler:
  Affinity: nodeAffinity podAffinity podAntiAffinity
  NodeAffinity: preferredDuringSchedulingIgnoredDuringExecution requiredDuringSchedulingIgnoredDuringExecution
  NodeSpec: taints unschedulable
  PodAffinity: preferredDuringSchedulingIgnoredDuringExecution requiredDuringSchedulingIgnoredDuringExecution
  PodAffinityTerm: labelSelector matchLabelKeys mismatchLabelKeys namespaceSelector namespaces topologyKey
  PodAntiAffinity: preferredDuringSchedulingIgnoredDuringExecution requiredDuringSchedulingIgnoredDuringExecution
  PodSchedulingGate: name
  PodSchedulingGroup: podGroupName
  PodSpec: affinity preemptionPolicy priority schedulerName schedulingGates schedulingGroup tolerations topologySpreadConstraints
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
  StorageClass: allowedTopologies
  TopologySelectorLabelRequirement: key values
  TopologySelectorTerm: matchLabelExpressions
  VolumeNodeAffinity: required

scheduler/optional/csi:
  CSINodeDriver: allocatable name
  CSINodeSpec: drivers
  VolumeNodeResources: count

scheduler/optional/devices:
  CELDeviceSelector: expression
  CapacityRequestPolicy: default validRange validValues
  CapacityRequestPolicyRange: max min step
  CapacityRequirements: requests
  Counter: value
  CounterSet: counters name
  Device: allNodes allowMultipleAllocations attributes bindingConditions bindingFailureConditions bindsToNode capacity
    consumesCounters name nodeName nodeSelector taints
  DeviceCapacity: requestPolicy value
  DeviceClaim: config constraints requests
  DeviceClaimConfiguration: opaque requests
  DeviceClassConfiguration: opaque
  DeviceClassSpec: config selectors
  DeviceConstraint: distinctAttribute matchAttribute requests
  DeviceCounterConsumption: counterSet counters
  DeviceRequest: exactly firstAvailable name
  DeviceSelector: cel
  DeviceSubRequest: allocationMode capacity count deviceClassName name selectors tolerations
  ExactDeviceRequest: adminAccess allocationMode capacity count deviceClassName selectors tolerations
  ResourceClaimSpec: devices
  ResourcePool: generation name resourceSliceCount
  ResourceSliceSpec: allNodes devices driver nodeName nodeSelector perDeviceNodeSelection pool sharedCounters

stored-for-others:
  CSINodeDriver: nodeID topologyKeys
  CSIPersistentVolumeSource: controllerExpandSecretRef controllerPublishSecretRef
  CertificateSigningRequestSpec: uid
  ClusterTrustBundleSpec: signerName trustBundle
  ComponentStatus: conditions
  DiscoveryV1EndpointPort: appProtocol
  Endpoint: targetRef zone
  EndpointPort: appProtocol
  Event: action count eventTime firstTimestamp involvedObject lastTimestamp message reason related reportingComponent
    reportingInstance series source type
  IngressClassSpec: parameters
  JSONSchemaProps: description example externalDocs title
  NodeSpec: providerID
  ObjectReference: apiVersion fieldPath kind resourceVersion
  OpaqueDeviceConfiguration: driver parameters
  PersistentVolumeClaimSpec: dataSource dataSourceRef
  PodCertificateRequestSpec: maxExpirationSeconds nodeName nodeUID pkixPublicKey podName podUID proofOfPossession
    serviceAccountName serviceAccountUID signerName stubPKCS10Request unverifiedUserAnnotations
  PodGroupSchedulingPolicy: basic
  PodGroupSpec: podGroupTemplateRef
  PodTemplate: template
  PriorityClass: description
  StorageClass: parameters
  Taint: timeAdded
  VolumeAttachmentSource: inlineVolumeSpec
  VolumeAttachmentSpec: attacher
  VolumeAttributesClass: driverName parameters
  WorkloadSpec: controllerRef podGroupTemplates

unused-upstream:
  CustomResourceDefinitionSpec: preserveUnknownFields
  Endpoint: deprecatedTopology
  EphemeralContainer: lifecycle livenessProbe ports readinessProbe resizePolicy resources restartPolicy restartPolicyRules
    startupProbe
  JSONSchemaProps: $ref $schema additionalItems definitions dependencies id patternProperties
  NodeSpec: configSource externalID
  PersistentVolumeSpec: cephfs flocker glusterfs photonPersistentDisk quobyte rbd scaleIO storageos
  Volume: cephfs flocker gitRepo glusterfs photonPersistentDisk quobyte rbd scaleIO storageos
  VolumeResourceRequirements: limits
