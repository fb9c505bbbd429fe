import { cache } from './cache.ts';
import { errors } from './errors.ts';
import { file } from './file.ts';
import { forward } from './forward.ts';
import { hosts } from './hosts.ts';
import { kubernetes } from './kubernetes.ts';
import { loadbalance } from './loadbalance.ts';
import { log } from './log.ts';
import { loop } from './loop.ts';
import type { Plugin } from './plugin.ts';
import { prometheus } from './prometheus.ts';
import { rewrite } from './rewrite.ts';
import { template } from './template.ts';

/**
 * The plugins in the order in which they see a query. As in CoreDNS, their order in the Corefile does not
 * matter.
 */
export const PLUGINS: readonly Plugin[] = [
  prometheus,
  errors,
  log,
  loadbalance,
  rewrite,
  cache,
  template,
  hosts,
  kubernetes,
  file,
  loop,
  forward,
];
