import { quantityValue } from '@kubelab/api/quantity';
import {
  HOLLOW_NODES_MAX,
  isNodeName,
  type KubeletArgs,
  type NodeMount,
  type NodePort,
  type NodeSettings,
  SETTINGS,
} from '@kubelab/lab/plan';
import { Fields } from './fields.ts';
import { kubeletArgProblem } from './kubelet-args.ts';

export const PORT_MAX = 65_535;
export const TAINT = /^[\w./-]+(=[\w.-]*)?:(NoSchedule|PreferNoSchedule|NoExecute)$/;
export const NAME_HINT =
  'use a lowercase host name of up to 63 characters that is not the name of a part of the lab, such as etcd-1 or control-plane';

export function readNode(value: unknown, path: string): NodeSettings[] {
  const fields = new Fields(value, path);
  const count = fields.number('count', 1, HOLLOW_NODES_MAX) ?? 1;
  const taints = fields.texts('taints');
  const wrong = taints?.find((taint) => !TAINT.test(taint));
  if (wrong !== undefined) fields.fail('taints', `invalid taint "${wrong}": expected key=value:Effect`);
  const name = fields.text('name');
  if (name !== undefined && !isNodeName(name)) fields.fail('name', `invalid node name "${name}"`, NAME_HINT);
  if (name !== undefined && count > 1) fields.fail('count', 'several nodes cannot have the same name');
  const role = fields.choice('role', ['control-plane', 'worker']);
  const node: NodeSettings = {
    ...(name !== undefined && { name }),
    ...(role !== undefined && { role }),
    cpu: quantity(fields, 'cpu', SETTINGS.nodeCpu.minimum),
    memory: quantity(fields, 'memory', SETTINGS.nodeMemory.minimum),
    labels: fields.pairs('labels'),
    taints,
    mounts: fields.list('mounts', readMount),
    ports: fields.list('ports', readPort),
    kubeletExtraArgs: kubeletExtraArgs(fields),
  };
  fields.end();
  if (count > 1 && node.ports !== undefined)
    fields.fail('ports', 'a host port can be mapped to only one node');
  return Array.from({ length: count }, () => node);
}

/** Reads and validates `kubeletExtraArgs`, for one node or for all nodes. */
export function kubeletExtraArgs(fields: Fields): KubeletArgs | undefined {
  const { key } = SETTINGS.kubeletExtraArgs;
  const args = fields.flagPairs(key);
  for (const [name, value] of Object.entries(args ?? {})) {
    const problem = kubeletArgProblem(name, value);
    if (problem !== undefined) fields.fail(key, problem.message, problem.hint);
  }
  return args;
}

export function quantity(fields: Fields, name: string, least: string): string | undefined {
  const text = fields.text(name);
  if (text === undefined || (quantityValue(text) ?? 0) >= (quantityValue(least) ?? 0)) return text;
  return fields.fail(name, `expected a quantity such as 2, 500m or 4Gi (minimum: ${least})`);
}

export function readMount(value: unknown, path: string): NodeMount {
  const fields = new Fields(value, path);
  const hostPath = fields.text('hostPath') || fields.fail('hostPath', 'the path on the host is required');
  const mount = {
    hostPath,
    containerPath: fields.text('containerPath') ?? hostPath,
    readOnly: fields.flag('readOnly') ?? false,
  };
  if (!mount.containerPath.startsWith('/')) fields.fail('containerPath', 'expected an absolute path');
  fields.end();
  return mount;
}

export function readPort(value: unknown, path: string): NodePort {
  const fields = new Fields(value, path);
  const containerPort =
    fields.number('containerPort', 1, PORT_MAX) ??
    fields.fail('containerPort', 'the port on the node is required');
  const port = {
    containerPort,
    // kind accepts both 0 and -1 to mean any free port.
    hostPort: Math.max(0, fields.number('hostPort', -1, PORT_MAX) ?? 0),
    listenAddress: fields.text('listenAddress') || '127.0.0.1',
    protocol: fields.choice('protocol', ['TCP', 'UDP']) ?? 'TCP',
  };
  fields.end();
  return port;
}
