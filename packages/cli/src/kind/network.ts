import { describeDriver, type DriverName, type LabConfig } from '@kubelab/lab/plan';

/**
 * Decides whether a new lab joins the Docker network `kind`. If it does not, warns about the settings that
 * seem to depend on that network.
 */
export async function chooseKindNetwork(
  { nodes = [], containerUrls = [] }: LabConfig,
  { driver, kindCluster }: { readonly driver: DriverName; readonly kindCluster: string | undefined },
  tell: (notice: string) => void,
): Promise<boolean> {
  if (kindCluster !== undefined && describeDriver(driver).needsEngine) {
    const { kindNetworkObstacle } = await import('@kubelab/lab/docker');
    const obstacle = await kindNetworkObstacle(nodes.flatMap(({ name }) => name ?? []));
    if (obstacle === undefined) return true;
    tell(`the cluster is not on the Docker network "kind", and its containers have other names: ${obstacle}`);
  }
  for (const url of containerUrls)
    tell(`the cluster is not on the Docker network "kind", so it may not reach ${url}`);
  return false;
}
