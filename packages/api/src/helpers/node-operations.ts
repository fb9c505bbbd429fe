/** Reports whether a device's `skipNodeOperations` tells the kubelet not to make this call to its driver. */
export function skipsNodeOperation(
  skipNodeOperations: readonly string[] | undefined,
  operation: 'NodePrepareResources' | 'NodeUnprepareResources',
): boolean {
  return skipNodeOperations?.some((name) => name === '*' || name === operation) === true;
}
