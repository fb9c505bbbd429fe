import { remoteOfFile } from '../authn/json-client.ts';
import type { Context } from '../context.ts';
import { ofFlag, readText } from '../flag-files.ts';
import type { ApiServerFlags } from '../flags.ts';
import { Audit, type AuditSink } from './audit.ts';
import { LogFile } from './log-file.ts';
import { AuditPolicy } from './policy.ts';
import { AuditWebhook } from './webhook.ts';

/** The audit log goes to a file, to a server, or to both. Without a policy or without a destination there is none. */
export function createAudit(context: Context<ApiServerFlags>): Audit | undefined {
  const { flags, clock } = context;
  const policyPath = flags['audit-policy-file'];
  const path = flags['audit-log-path'];
  const kubeconfig = flags['audit-webhook-config-file'];
  if (policyPath === undefined || (path === undefined && kubeconfig === undefined)) return undefined;
  const policy = ofFlag('audit-policy-file', () => new AuditPolicy(readText(policyPath)));
  const sinks: AuditSink[] = [];
  if (kubeconfig !== undefined) {
    const remote = ofFlag('audit-webhook-config-file', () => remoteOfFile(kubeconfig));
    const batchMax = flags['audit-webhook-batch-max-size'];
    const maxWaitMs = flags['audit-webhook-batch-max-wait'];
    sinks.push(new AuditWebhook({ remote, batchMax, maxWaitMs }, context));
  }
  if (path !== undefined) {
    const maxSize = flags['audit-log-maxsize'];
    const maxBackups = flags['audit-log-maxbackup'];
    sinks.push(new LogFile({ path, maxSize, maxBackups, maxAge: flags['audit-log-maxage'] }, clock));
  }
  return new Audit({ policy, sinks, clock });
}
