/** The names and main files of kubelab's own programs. Every command loads this, so it stays small. */
export { mountedProject } from '../compose/tool.ts';
export { KUBELAB, ROOT } from '../main-file.ts';
export { COMPONENTS, kubelabCommand, nodeVariables, type ProcessWords, runComponentHere } from '../self.ts';
export { KUBELAB_VERSION } from '../version.ts';
