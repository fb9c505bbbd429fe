/**
 * The fields that the API server accepts although kubelab does not implement them. The API server's warnings
 * and `docs/reference/unimplemented.md` are generated from this table.
 *
 * `scripts/api-fields.test.ts` checks that each field outside this table is mapped to the component that
 * implements it.
 */

export interface Gap {
  /** The names of the OpenAPI definitions that contain these fields. */
  readonly types: readonly string[];
  readonly fields: readonly string[];
  /**
   * Set if only some values of the field are unimplemented. The condition must not match the field's default
   * value.
   */
  readonly when?: Condition;
  /** What happens instead of the field's normal effect. */
  readonly instead: string;
  /**
   * The `reason` of the Event or pod status that also tells the user that the field is unimplemented, if
   * there is one.
   */
  readonly event?: string;
  /**
   * If set, the API server returns no warning for the field, because support for it depends on the node or
   * the provisioner.
   */
  readonly isEventOnly?: true;
}

export interface Condition {
  /** The text that follows "kubelab does not implement this field". */
  readonly text: string;
  /**
   * Reports whether this value of the field is unimplemented. `parent` is the object that contains the field.
   */
  matches(value: unknown, parent: Readonly<Record<string, unknown>>): boolean;
}

/**
 * Returns the condition under which the field is unimplemented, such as " with the value true" (with a
 * leading space). Returns an empty string if the field is always unimplemented.
 */
export function conditionText({ when }: Gap): string {
  return when === undefined ? '' : ` ${when.text}`;
}

const is = (wanted: string | boolean): Condition => ({
  text: `with the value ${wanted}`,
  matches: (value) => value === wanted,
});

/** The provisioners that kubelab runs itself, whose volumes are directories. */
const BUILT_IN_DRIVER = /^(node|shared)\.storage\.kubelab\.dev$/;
const forBuiltInDriver = (field: string): Condition => ({
  text: 'for its built-in provisioners',
  matches: (_, parent) => BUILT_IN_DRIVER.test(String(parent[field])),
});

const SECURITY_CONTEXTS = ['PodSecurityContext', 'SecurityContext'];

export const GAPS: readonly Gap[] = [
  // Pods
  {
    types: ['Capabilities'],
    fields: ['add'],
    when: {
      text: 'for SYS_TIME',
      matches: (names) => (names as string[]).some((name) => /^(CAP_)?SYS_TIME$/i.test(name)),
    },
    instead: 'the container cannot set the clock, which nodes share with your machine',
    event: 'CapabilitiesNotGranted',
  },
  {
    types: ['ResourceRequirements'],
    fields: ['limits'],
    when: {
      text: 'for huge pages',
      matches: (limits) => Object.keys(limits as object).some((name) => name.startsWith('hugepages-')),
    },
    instead: 'nodes report no huge pages, so the pod stays Pending',
    event: 'FailedScheduling',
  },
  {
    types: SECURITY_CONTEXTS,
    fields: ['appArmorProfile'],
    instead: 'unless the profile is Unconfined, containers start only on Docker with AppArmor',
    event: 'Failed',
    isEventOnly: true,
  },
  {
    types: SECURITY_CONTEXTS,
    fields: ['seLinuxOptions'],
    instead: 'the labels apply only on Docker with SELinux',
    event: 'SELinuxNotEnforced',
    isEventOnly: true,
  },
  { types: ['PodSecurityContext'], fields: ['seLinuxChangePolicy'], instead: 'volumes are not relabeled' },
  { types: SECURITY_CONTEXTS, fields: ['windowsOptions'], instead: 'all nodes run Linux and ignore it' },
  { types: ['PodSpec'], fields: ['evictionResponders'], instead: 'evictions do not wait for the responders' },
  { types: ['PodSpec'], fields: ['podNetwork'], instead: 'the pod is connected to the pod network' },
  {
    types: ['Container', 'EphemeralContainer'],
    fields: ['hostCgroupNamespace'],
    instead: "the container gets its runtime's default cgroup namespace",
  },
  {
    types: ['SecurityContext'],
    fields: ['cgroupOptions'],
    instead: "cgroups are mounted with the runtime's defaults",
  },
  { types: ['SeccompProfile'], fields: ['oci'], instead: 'the pod is rejected' },
  {
    types: ['VolumeMount'],
    fields: ['bindMountOptions'],
    instead: 'the volume is mounted without the options',
  },

  // Volumes
  {
    types: ['EmptyDirVolumeSource'],
    fields: ['medium'],
    when: { text: 'for huge pages', matches: (medium) => String(medium).startsWith('HugePages') },
    instead: "the volume is a directory on the node's disk",
  },
  {
    types: ['Volume', 'PersistentVolumeSpec'],
    fields: ['fc', 'flexVolume', 'iscsi'],
    instead: 'the volume cannot be mounted, so use a CSI driver',
    event: 'FailedMount',
  },
  {
    types: ['Volume', 'PersistentVolumeSpec'],
    fields: [
      'awsElasticBlockStore',
      'azureDisk',
      'azureFile',
      'cinder',
      'gcePersistentDisk',
      'portworxVolume',
      'vsphereVolume',
    ],
    instead: 'the volume is not migrated to its CSI driver and cannot be mounted',
    event: 'FailedMount',
  },
  {
    types: ['PersistentVolumeClaimSpec'],
    fields: ['dataSource', 'dataSourceRef', 'selector'],
    instead: 'the built-in provisioners create no volume; CSI drivers and existing volumes are not affected',
    event: 'ProvisioningFailed',
    isEventOnly: true,
  },
  {
    types: ['StorageClass'],
    fields: ['parameters'],
    when: forBuiltInDriver('provisioner'),
    instead: 'volumes are plain directories',
  },
  {
    types: ['VolumeAttributesClass'],
    fields: ['parameters'],
    when: forBuiltInDriver('driverName'),
    instead: 'volumes are plain directories',
  },
  {
    types: ['CSIDriverSpec'],
    fields: ['seLinuxMount'],
    when: is(true),
    instead: 'volumes are mounted without an SELinux context',
  },

  // Other kinds
  {
    types: ['SelfSubjectAccessReviewSpec', 'SubjectAccessReviewSpec'],
    fields: ['authorizationOptions'],
    instead: 'decisions are never conditional',
  },
  { types: ['TokenRequestSpec'], fields: ['attestations'], instead: 'the request is rejected' },
  {
    types: ['DeploymentSpec', 'JobSpec'],
    fields: ['scheduling'],
    instead: 'each pod is scheduled on its own',
  },
  {
    types: ['PodFailurePolicyRule'],
    fields: ['name'],
    instead: "the Job's failure reason does not name the rule",
  },
  {
    types: ['CSINodeSpec'],
    fields: ['driverRegistrations'],
    instead: 'the kubelet registers drivers in `drivers`',
  },
  {
    types: ['IngressBackend'],
    fields: ['resource'],
    instead: 'the built-in ingress controller responds with 501',
    event: 'UnsupportedBackend',
  },
  {
    types: ['IngressClassSpec'],
    fields: ['parameters'],
    when: {
      text: 'for its built-in ingress controller',
      matches: (_, { controller }) => controller === 'kubelab.io/ingress',
    },
    instead: 'the parameters are not read',
  },
  {
    types: ['LeaseSpec'],
    fields: ['preferredHolder', 'strategy'],
    instead: 'there is no coordinated leader election',
  },
  { types: ['LeaseCandidate'], fields: ['spec'], instead: 'there is no coordinated leader election' },
  {
    types: ['Device'],
    fields: ['nodeAllocatableResources'],
    instead: "the device does not count against the node's allocatable resources",
  },
  {
    types: ['ExactDeviceRequest', 'DeviceSubRequest'],
    fields: ['derivedAttributes'],
    instead: 'constraints only see the attributes that the driver publishes',
  },
  {
    types: ['DeviceClassSpec'],
    fields: ['extendedResourceRequest'],
    instead: 'the claim requests no particular capacity',
  },
  {
    types: ['DeviceCounterConsumption'],
    fields: ['compatibilityGroups'],
    instead: 'only the counters limit which devices are allocated together',
  },
  {
    types: ['CounterRequirement'],
    fields: ['valueFrom'],
    instead: 'the device consumes none of the counter',
  },
  { types: ['Counter'], fields: ['consumptionPolicy'], instead: 'the policy is not applied' },
  {
    types: ['ResourceSliceSpec'],
    fields: ['partitionTypeAttribute'],
    instead: 'no status lists the partition types',
  },
  { types: ['ResourcePoolStatusRequest'], fields: ['spec'], instead: 'the request never gets a status' },
  {
    types: ['PodGroupSpec'],
    fields: ['preemptionPolicy', 'priority', 'priorityClassName'],
    instead: 'each pod is scheduled and preempted by its own priority',
  },
  {
    types: ['PodGroupSpec'],
    fields: ['disruptionMode'],
    when: { text: 'with the mode all', matches: (mode) => Object.hasOwn(mode as object, 'all') },
    instead: 'pods are preempted one by one',
  },
  { types: ['PodGroupSpec'], fields: ['resourceClaims'], instead: 'no claims are created for the group' },
  {
    types: ['PodGroupSpec'],
    fields: ['parentCompositePodGroupName'],
    instead: 'the group is scheduled on its own',
  },
  {
    types: ['CompositePodGroup', 'EvictionRequest', 'LifecycleV1alpha1Eviction'],
    fields: ['spec'],
    instead: 'the object is stored without validation and has no effect',
  },
];
