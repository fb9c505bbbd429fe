/** The tools that kubelab can download, and the layout of their publishers' sites. Pure. */
import { KUBERNETES_VERSION } from '@kubelab/component-base';

export type ToolName = 'kubectl' | 'crictl' | 'helm';

/** The platform, using the names from Node's `process` object. */
export interface Platform {
  readonly platform: string;
  readonly arch: string;
}

export interface Release {
  readonly version: string;
  /** The download URL. The file's SHA-256 checksum is published at the same URL with the suffix `.sha256`. */
  readonly url: string;
  /**
   * The program's path in the archive. Absent if the download is the program itself rather than an archive.
   */
  readonly entry?: string;
}

/** The release of Kubernetes that kubelab implements. */
export const RELEASE = KUBERNETES_VERSION.replace(/\+.*/, '');
/** cri-tools follows the minor versions of Kubernetes, but not its patch releases. */
const CRI_TOOLS = RELEASE.replace(/\d+$/, '0');
const HELM = 'v4.2.4';

/** Go's names for CPU architectures, where they differ from Node's. */
const PROCESSORS: Readonly<Record<string, string>> = { x64: 'amd64', ia32: '386', ppc64: 'ppc64le' };

/**
 * Returns the version and download URL of a tool for a platform. The URL points to the publisher's site, or
 * to `KUBELAB_<TOOL>_MIRROR` if that is set.
 */
export function releaseOf(
  name: ToolName,
  env: Readonly<Record<string, string | undefined>>,
  { platform, arch }: Platform,
): Release {
  const processor = PROCESSORS[arch] ?? arch;
  const target = `${platform}-${processor}`;
  const site = (usual: string) => (env[`KUBELAB_${name.toUpperCase()}_MIRROR`] || usual).replace(/\/+$/, '');
  switch (name) {
    case 'kubectl':
      return {
        version: RELEASE,
        url: `${site('https://dl.k8s.io/release')}/${RELEASE}/bin/${platform}/${processor}/kubectl`,
      };
    case 'crictl': {
      const releases = site('https://github.com/kubernetes-sigs/cri-tools/releases/download');
      const url = `${releases}/${CRI_TOOLS}/crictl-${CRI_TOOLS}-${target}.tar.gz`;
      return { version: CRI_TOOLS, url, entry: 'crictl' };
    }
    case 'helm': {
      const url = `${site('https://get.helm.sh')}/helm-${HELM}-${target}.tar.gz`;
      return { version: HELM, url, entry: `${target}/helm` };
    }
  }
}
