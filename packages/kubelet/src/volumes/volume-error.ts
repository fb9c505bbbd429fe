/** A volume could not be set up. The pod waits, and the kubelet tries again. */
export class VolumeError extends Error {
  override readonly name = 'VolumeError';
}

/** A failure before the setup of a volume. Its message is the complete text of the event. */
export class MountError extends VolumeError {}
