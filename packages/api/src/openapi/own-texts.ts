/**
 * kubelab's own descriptions for `kubectl explain`, for the kinds and fields that the npm packages lack.
 * Delete an entry once they have it: `descriptions.test.ts` lists those.
 */

/** The descriptions of a type's fields. The key `''` describes the type itself. */
type TypeTexts = Readonly<Record<string, string>>;

const SPEC = { spec: 'The desired state.' };
const SPEC_AND_STATUS = { ...SPEC, status: 'The most recently observed state.' };
const CONDITIONS = { conditions: 'Observations about the current state.' };
const GENERATION = { observedGeneration: 'The metadata.generation that this observation is based on.' };
const listOf = (kind: string): TypeTexts => ({ '': `A list of ${kind} objects.`, items: 'The objects.' });

const USER = { user: "The UID that owns the file. It overrides the volume's defaultUser." };
const DEFAULT_USER = { defaultUser: 'The UID that owns each file whose item names no user.' };
const REASON_AND_MESSAGE = {
  reason: 'The cause, as one CamelCase word.',
  message: 'The details, for people.',
};

const GROUP_SCHEDULING = {
  disruptionMode: "Whether the group's members can be disrupted one by one, or only all together.",
  schedulingConstraints: 'Restricts where the group is placed as a whole.',
  schedulingPolicy: "Whether the group's members are scheduled one by one, or as a gang.",
};
const GROUP_CLAIMS = { resourceClaims: "The ResourceClaims that the group's pods can share." };
const GROUP_PRIORITY = {
  preemptionPolicy: 'Whether the group can preempt pods of lower priority: PreemptLowerPriority or Never.',
  priority: "The group's priority, which admission takes from its PriorityClass.",
  priorityClassName: "The name of the group's PriorityClass.",
};
const GROUP_SPEC = {
  ...GROUP_SCHEDULING,
  ...GROUP_PRIORITY,
  parentCompositePodGroupName: 'The CompositePodGroup in this namespace that contains the group, if any.',
  workloadRef: 'The Workload and the template from which the group was created.',
};
const GROUP_TEMPLATE = {
  ...GROUP_SCHEDULING,
  ...GROUP_PRIORITY,
  name: 'A DNS label that is unique in the Workload.',
};
const GROUP_TEMPLATES = {
  compositePodGroupTemplates: 'Templates for groups of groups.',
  podGroupTemplates: 'Templates for groups of pods.',
};
const GROUP_CLAIM = {
  name: 'The name by which pods refer to this claim.',
  resourceClaimName: "An existing ResourceClaim in the group's namespace.",
  resourceClaimTemplateName: 'A ResourceClaimTemplate, from which one claim is created for the whole group.',
};
const DISRUPTION_MODE = {
  all: 'The members are only disrupted together.',
  single: 'Each member can be disrupted alone.',
};
const SCHEDULING_POLICY = {
  basic: 'Schedules each member on its own.',
  gang: 'Schedules no member until enough of them fit.',
};
const GANG = { minCount: 'How many pods must fit at once before any is scheduled.' };
const TOPOLOGY = { topology: 'Keeps all of the pods in one domain, such as a rack or a zone.' };
const TOPOLOGY_KEY = { key: 'The node label whose value must be the same for all of the pods.' };
const WITH_GROUP = { scheduling: 'Schedules the pods as a group.' };

const EVICTION_POD = { name: "The pod's name.", uid: "The pod's UID." };
const EVICTION_TARGET = { target: 'What to evict.' };
const INTENT = { intent: 'Eviction while the requester wants the eviction, and Withdrawn afterwards.' };
const RESPONDER_NAME = { name: 'Identifies the responder, for example example.com/migrator.' };
const RESPONDER = { ...RESPONDER_NAME, priority: 'Responders with higher numbers take their turn first.' };

const DERIVED = {
  derivedAttributes: 'Attributes that CEL expressions compute for each device, for use in constraints.',
};
const REVIEW_OPTIONS = { authorizationOptions: 'States which kinds of decision the client understands.' };

/** By the last part of the API group's Go package, and by type. An entry applies to every version. */
export const OWN_TEXTS: Readonly<Record<string, Readonly<Record<string, TypeTexts>>>> = {
  apiserverinternal: { StorageVersion: { status: 'The versions that each API server reads and writes.' } },
  apps: {
    DeploymentSchedulingConfiguration: { ...GROUP_SCHEDULING, ...GROUP_CLAIMS },
    DeploymentSpec: WITH_GROUP,
  },
  authentication: {
    TokenRequestSpec: {
      attestations: 'Facts, by well-known key, that the API server is asked to state in the token.',
    },
  },
  authorization: {
    AuthorizationOptions: { handledDecisionTypes: 'The types of decision that the client can act on.' },
    Condition: {
      '': 'A check on which an authorization decision depends.',
      condition: 'The expression to evaluate.',
      description: 'An explanation for people.',
      id: "Identifies the condition among its authorizer's conditions.",
      type: 'The language of the expression.',
    },
    ConditionsAwareDecision: {
      allow: 'Set if the type is Allow.',
      conditionsMap: 'Set if the type is ConditionsMap.',
      deny: 'Set if the type is Deny.',
      noOpinion: 'Set if the type is NoOpinion.',
      type: 'Tells which of the other fields is set.',
      union: 'The decisions of several authorizers, in order. Set if the type is Union.',
    },
    ConditionsMap: {
      allowConditions: 'Conditions that allow the request.',
      denyConditions: 'Conditions that deny the request.',
      noOpinionConditions: 'Conditions that leave the decision to the next authorizer.',
    },
    NamedConditionsAwareDecision: {
      authorizerName: 'The authorizer that decided.',
      decision: 'What it decided.',
    },
    SelfSubjectAccessReviewSpec: REVIEW_OPTIONS,
    SubjectAccessReviewSpec: REVIEW_OPTIONS,
    SubjectAccessReviewStatus: { conditionalDecision: "A decision that depends on the request's content." },
    UnconditionalDecision: {
      evaluationError: 'An error that occurred while deciding.',
      reason: 'Why the request was allowed or denied.',
    },
  },
  autoscaling: { HorizontalPodAutoscalerCondition: GENERATION },
  batch: {
    JobSchedulingConfiguration: { ...GROUP_SCHEDULING, ...GROUP_CLAIMS },
    JobSpec: WITH_GROUP,
    PodFailurePolicyRule: { name: "Names the rule in the Job's condition, if the rule fails the Job." },
  },
  certificates: {
    ClusterTrustBundle: { spec: 'The CA certificates, and the signer that they belong to.' },
    PodCertificateRequest: {
      spec: 'Identifies the pod, its key and the signer.',
      status: "The signer's response.",
    },
  },
  coordination: { LeaseCandidate: SPEC },
  core: {
    CgroupOptions: { mountMode: 'ReadOnly or ReadWrite. By default, the container runtime decides.' },
    ClusterTrustBundleProjection: USER,
    ConfigMapVolumeSource: DEFAULT_USER,
    Container: {
      hostCgroupNamespace: "Whether the container sees the node's cgroups, rather than only its own.",
    },
    DownwardAPIVolumeFile: USER,
    DownwardAPIVolumeSource: DEFAULT_USER,
    EmptyDirVolumeSource: {
      mode: "The directory's permissions, from 0 to 01777 in octal. The default is 0777, and fsGroup can add to them.",
    },
    EphemeralContainer: { hostCgroupNamespace: 'An ephemeral container cannot set this field.' },
    EvictionResponder: RESPONDER,
    ExtraNodeAllocatableResource: {
      containerName: 'The container that gets the resources. Empty for the pod as a whole.',
      limits: 'Added to the limits in the spec.',
      requests: 'Added to the requests in the spec.',
    },
    GRPCAction: {
      mode: "Plaintext, the default, or TLS. The kubelet does not verify the server's certificate.",
    },
    HTTPGetAction: { protocol: 'The version of HTTP that the probe uses. The default is HTTP/1.1.' },
    KeyToPath: USER,
    NodePodPreemptionPolicy: {
      disableResizePreemption:
        'While this list has an entry, no pod on the node is preempted so that another can grow. Each entry names who asked for that.',
    },
    NodeRuntimeHandlerFeatures: { cgroupNamespaces: 'Whether the handler supports hostCgroupNamespace.' },
    NodeSpec: { podPreemptionPolicy: "Restricts the preemption of this node's pods." },
    NodeSystemInfo: {
      runningInUserNamespace: 'Whether the kubelet runs in a user namespace, as it does without root.',
    },
    PersistentVolumeClaimStatus: { healthStatus: "The volume's health, according to its CSI controller." },
    PodCertificateProjection: USER,
    PodSpec: {
      evictionResponders:
        'Controllers that get a turn to move or stop the pod when its eviction is requested.',
      podNetwork: 'Default connects the pod to the cluster. Isolated gives it only a loopback interface.',
    },
    PodStatus: {
      extraNodeAllocatableResources:
        'CPU, memory and other resources that the pod uses beyond its spec, for example for devices.',
      volumeStatuses: "The state of the pod's volumes.",
    },
    PodVolumeStatus: {
      healthStatus: "The volume's health, according to the CSI driver on the node.",
      hostPhase: 'How far the node has prepared the volume: Pending, HostMounted or Unmounting.',
      name: "The volume's name in the pod.",
    },
    ProjectedVolumeSource: DEFAULT_USER,
    SeccompProfile: { oci: 'A profile that is pulled from a registry. Only for the type OCI.' },
    SecretVolumeSource: DEFAULT_USER,
    SecurityContext: { cgroupOptions: 'How the container sees the cgroup file system.' },
    SecurityProfileOCI: {
      baseProfile: 'A second profile, which must also allow each system call.',
      ref: "The profile's full reference, with its registry and digest.",
    },
    SecurityProfileOCIBase: {
      localhostProfile: "The profile's file on the node. Only for the type Localhost.",
      type: 'Localhost or RuntimeDefault.',
    },
    ServiceAccountTokenProjection: USER,
    VolumeHealthCondition: { ...REASON_AND_MESSAGE, status: 'The category of the problem.' },
    VolumeHealthStatus: {
      healthConditions: 'The problems that the CSI driver reports.',
      lastTransitionTime: 'When the set of problems last changed.',
    },
    VolumeMount: { bindMountOptions: 'Further options for the mount: noexec, nodev or nosuid.' },
  },
  lifecycle: {
    Eviction: { '': 'Tracks the eviction of one pod, for all who requested it.', ...SPEC_AND_STATUS },
    EvictionList: listOf('Eviction'),
    EvictionPodReference: EVICTION_POD,
    EvictionRequest: {
      '': 'Asks for a pod to be evicted, with the help of its responders.',
      ...SPEC_AND_STATUS,
    },
    EvictionRequestList: listOf('EvictionRequest'),
    EvictionRequestPodReference: EVICTION_POD,
    EvictionRequestSpec: {
      ...EVICTION_TARGET,
      ...INTENT,
      requester: 'Identifies who asks, for example example.com/drain.',
    },
    EvictionRequestStatus: { ...CONDITIONS, ...GENERATION },
    EvictionRequestTarget: { pod: 'The pod to evict.' },
    EvictionSpec: EVICTION_TARGET,
    EvictionStatus: {
      ...CONDITIONS,
      ...GENERATION,
      requesters: 'Who asked for the eviction. It is canceled if all of them withdraw.',
      responders: 'The progress that each responder reports.',
      targetResponders: 'The responders, and whose turn it is.',
    },
    EvictionTarget: { pod: 'The pod to evict.' },
    Requester: { ...INTENT, name: 'Identifies who asks.' },
    ResponderStatus: {
      ...RESPONDER_NAME,
      completionTime: 'When the responder finished or gave up.',
      expectedCompletionTime: 'When the responder expects to finish.',
      heartbeatTime: 'When the responder last reported progress.',
      message: 'The progress, for people.',
      startTime: "When the responder's turn began.",
    },
    TargetResponder: { ...RESPONDER, state: "Whether the responder's turn has begun or ended." },
  },
  meta: {
    GroupResource: {
      group: 'The API group. Empty for the core group.',
      resource: 'The plural name of the resource.',
    },
    WatchEvent: { type: 'ADDED, MODIFIED, DELETED, BOOKMARK or ERROR.' },
  },
  networking: { IngressRule: { http: 'Routes HTTP requests for this host to backends, by path.' } },
  pkg: {
    Info: {
      buildDate: 'When the server was built.',
      compiler: 'The compiler that built the server.',
      gitCommit: 'The commit from which the server was built.',
      gitTreeState: 'Whether the sources had uncommitted changes.',
      gitVersion: "The server's full version.",
      goVersion: "The version of the server's language runtime.",
      platform: "The server's operating system and architecture.",
    },
  },
  resource: {
    Counter: { consumptionPolicy: 'Rounds and limits the amounts that devices take from the counter.' },
    CounterRequirement: {
      value: 'A fixed amount.',
      valueFrom: 'Takes the amount from the capacity that the claim requests.',
    },
    CounterSetConsumption: {
      counterSet: 'The name of the counter set.',
      counters: 'The amount taken from each counter.',
    },
    CounterValueFrom: { capacityName: 'The capacity whose requested amount is used.' },
    Device: {
      nodeAllocatableResources:
        "The node's own resources, such as CPU and memory, that the device stands for or uses.",
    },
    DeviceClassSpec: {
      extendedResourceRequest:
        'Settings for the claims that the scheduler creates for the extended resource.',
    },
    DeviceCounterConsumption: {
      compatibilityGroups:
        'Devices of one counter set are only allocated at the same time if they share a group.',
    },
    DeviceDerivedAttribute: {
      expression: 'The CEL expression that computes the value for a device.',
      name: 'The name by which constraints refer to the attribute.',
    },
    DeviceRequestAllocationResult: {
      consumedCounters: 'The variable amounts that this allocation takes from shared counters.',
      skipNodeOperations: "The ResourceSlice's skipNodeOperations at the time of the allocation.",
    },
    DeviceSubRequest: DERIVED,
    DeviceTaintRule: {
      spec: 'The taint, and the devices that get it.',
      status: 'The progress of evictions.',
    },
    DeviceTaintRuleSpec: {
      deviceSelector: 'Selects the devices to taint. Without it, the rule selects none.',
      taint: 'The taint that the selected devices get.',
    },
    DeviceTaintSelector: { all: 'Selects every device in the cluster. It excludes driver, pool and device.' },
    ExactDeviceRequest: DERIVED,
    ExtendedResourceRequest: { capacity: 'The capacity that each of these claims requests.' },
    NodeAllocatableMapping: {
      capacityKey: "The device's capacity from which the amount is computed.",
      capacityMultiplier: 'The amount for each unit of that capacity.',
      deviceMultiplier: 'The amount for each allocated device.',
    },
    NodeAllocatableOverhead: {
      perContainer: 'The amount for each container that uses the claim.',
      perPod: 'The amount for each pod that uses the claim.',
    },
    NodeAllocatableResource: {
      mapping: 'For a device that is the resource itself, such as a CPU.',
      overhead: 'For a device that needs some of the resource in order to work.',
    },
    PartitionTypeStatus: {
      allocatable: 'How many more devices of this type can be allocated.',
      attribute: "The attribute that holds the devices' type.",
      total: 'How many devices of this type the pool has.',
      type: 'The value of the attribute.',
    },
    PoolStatus: {
      partitionSummary: 'What remains of each type of partition.',
      shareableSummary: 'What remains of the devices that several claims can share.',
    },
    ResourcePoolStatusRequest: { spec: 'Selects the pools to report on.', status: 'The report.' },
    ResourcePoolStatusRequestSpec: {
      defaultPartitionTypeAttribute: 'The partitionTypeAttribute for ResourceSlices that have none.',
    },
    ResourceSliceSpec: {
      partitionTypeAttribute: "The attribute that holds each device's type of partition.",
      skipNodeOperations:
        'The calls to the driver that the kubelet leaves out for these devices, such as NodePrepareResources.',
    },
    ShareableCapacityStatus: {
      available: 'The amount that remains.',
      consumed: 'The amount that is allocated.',
      name: 'The name of the capacity.',
      total: 'The amount that all shareable devices in the pool have together.',
    },
    ShareableSummaryStatus: {
      capacity: 'The amounts of each capacity.',
      fullyAvailableDevices: 'How many shareable devices are unused.',
      partiallyAvailableDevices: 'How many shareable devices are in use.',
    },
  },
  scheduling: {
    CompositeDisruptionMode: DISRUPTION_MODE,
    CompositeGangSchedulingPolicy: {
      minGroupCount: 'How many of the groups must fit at once before any is scheduled.',
    },
    CompositePodGroup: { '': 'A group of pod groups that are scheduled together.', ...SPEC_AND_STATUS },
    CompositePodGroupList: listOf('CompositePodGroup'),
    CompositePodGroupSchedulingConstraints: TOPOLOGY,
    CompositePodGroupSchedulingPolicy: SCHEDULING_POLICY,
    CompositePodGroupSpec: GROUP_SPEC,
    CompositePodGroupStatus: CONDITIONS,
    CompositePodGroupTemplate: { ...GROUP_TEMPLATE, ...GROUP_TEMPLATES },
    DisruptionMode: DISRUPTION_MODE,
    GangSchedulingPolicy: GANG,
    PodGroup: { '': 'A set of pods that the scheduler treats as one unit.', ...SPEC_AND_STATUS },
    PodGroupList: listOf('PodGroup'),
    PodGroupResourceClaim: GROUP_CLAIM,
    PodGroupResourceClaimStatus: {
      name: 'The entry in spec.resourceClaims.',
      resourceClaimName: 'The ResourceClaim that was created for it.',
    },
    PodGroupSchedulingConstraints: TOPOLOGY,
    PodGroupSchedulingPolicy: SCHEDULING_POLICY,
    PodGroupSpec: { ...GROUP_SPEC, ...GROUP_CLAIMS },
    PodGroupStatus: { ...CONDITIONS, resourceClaimStatuses: 'The claims that were created from templates.' },
    PodGroupTemplate: { ...GROUP_TEMPLATE, ...GROUP_CLAIMS },
    TopologyConstraint: TOPOLOGY_KEY,
    TypedLocalObjectReference: {
      apiGroup: "The object's API group. Empty for the core group.",
      name: "The object's name.",
    },
    Workload: { '': "Templates for an application's pod groups.", ...SPEC },
    WorkloadList: listOf('Workload'),
    WorkloadPodGroupDisruptionMode: DISRUPTION_MODE,
    WorkloadPodGroupGangSchedulingPolicy: GANG,
    WorkloadPodGroupResourceClaim: GROUP_CLAIM,
    WorkloadPodGroupSchedulingConstraints: TOPOLOGY,
    WorkloadPodGroupSchedulingPolicy: SCHEDULING_POLICY,
    WorkloadReference: {
      templateName: 'The template in that Workload.',
      workloadName: 'A Workload in the same namespace.',
    },
    WorkloadSpec: {
      ...GROUP_TEMPLATES,
      controllerRef: 'The object that the Workload belongs to, such as a Job.',
    },
    WorkloadTopologyConstraint: TOPOLOGY_KEY,
  },
  storage: {
    CSINode: { status: "The health of the node's storage." },
    CSINodeDriverRegistration: {
      name: 'The name of the CSI driver.',
      nodeID: "The driver's ID for this node.",
    },
    CSINodeSpec: {
      driverRegistrations: "Drivers whose controller reports this node's topology and volume limit.",
    },
    CSINodeStatus: { storageHealth: 'One report for each CSI driver.' },
    StorageHealth: {
      healthConditions: 'The problems that the driver reports.',
      name: 'The name of the CSI driver.',
    },
    StorageHealthCondition: {
      ...REASON_AND_MESSAGE,
      accessMode: 'Set if the problem affects only one access mode.',
      lastTransitionTime: 'When the problem began.',
      status: 'The category of the problem.',
      volumeMode: 'Set if the problem affects only one volume mode.',
    },
  },
  storagemigration: {
    StorageVersionMigration: { spec: 'What to migrate.', status: 'The progress of the migration.' },
    StorageVersionMigrationSpec: {
      resource: 'The resource whose objects are all written again in its storage version.',
    },
  },
};
