import type { Context } from '../context.ts';
import { ofFlag, readText } from '../flag-files.ts';
import type { ApiServerFlags } from '../flags.ts';
import { remoteOfFile } from '../outbound/json-client.ts';
import { Audit } from './audit.ts';
import { LogFile, type LogFileOptions } from './log-file.ts';
import { AuditPolicy } from './policy.ts';
import { AuditWebhook, type AuditWebhookOptions } from './webhook.ts';

export interface AuditOptions {
  readonly policy: AuditPolicy;
  readonly file?: LogFileOptions | undefined;
  readonly webhook?: AuditWebhookOptions | undefined;
}

/** Creates an audit log that writes to a file, a webhook, or both. */
export function createAudit({ policy, file, webhook }: AuditOptions, context: Context<unknown>): Audit {
  const { clock, metrics } = context;
  const sinks = [
    ...(webhook ? [new AuditWebhook(webhook, context)] : []),
    ...(file ? [new LogFile(file, clock)] : []),
  ];
  return new Audit({ policy, sinks, clock, metrics });
}

/** Returns undefined if there is no policy or no destination. */
export function readAuditOptions(flags: ApiServerFlags): AuditOptions | undefined {
  const policyPath = flags['audit-policy-file'];
  const path = flags['audit-log-path'];
  const kubeconfig = flags['audit-webhook-config-file'];
  if (policyPath === undefined || (path === undefined && kubeconfig === undefined)) return undefined;
  const limits = {
    maxSize: flags['audit-log-maxsize'],
    maxBackups: flags['audit-log-maxbackup'],
    maxAge: flags['audit-log-maxage'],
  };
  const batches = {
    batchMax: flags['audit-webhook-batch-max-size'],
    maxWaitMs: flags['audit-webhook-batch-max-wait'],
  };
  return {
    policy: ofFlag('audit-policy-file', () => new AuditPolicy(readText(policyPath))),
    file: path === undefined ? undefined : { path, ...limits },
    webhook:
      kubeconfig === undefined
        ? undefined
        : { remote: ofFlag('audit-webhook-config-file', () => remoteOfFile(kubeconfig)), ...batches },
  };
}
