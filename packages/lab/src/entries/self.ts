/** The names and main files of kubelab's own programs. Every command loads this, so it stays small. */
export { mountedProject } from '../compose/tool.ts';
export { KUBELAB } from '../main-file.ts';
export { COMPONENTS, kubelabCommand, type ProcessWords, programFolder, runComponentHere } from '../self.ts';
export { KUBELAB_VERSION } from '../version.ts';
