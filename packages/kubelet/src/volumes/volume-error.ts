/** A volume could not be set up. The pod waits, and the kubelet tries again. */
export class VolumeError extends Error {
  override readonly name = 'VolumeError';
}
