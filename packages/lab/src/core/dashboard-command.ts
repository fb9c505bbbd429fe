import { describeLab } from './description.ts';
import { fromHost, inside, type LabPlan, type MemberPlan, membersOf } from './plan.ts';

/** The flags of the dashboard by name. Pure. */
export function dashboardFlags(
  plan: LabPlan,
  member: MemberPlan,
  config: string,
): Readonly<Record<string, string | undefined>> {
  return {
    lab: plan.name,
    listen: `${describeLab(plan).publishesPorts ? '0.0.0.0' : '127.0.0.1'}:${member.ports.http}`,
    servers: membersOf(plan, 'apiserver')
      .map((apiserver) => `https://${inside(apiserver, 'rest')}`)
      .join(','),
    'certificate-authority': `${config}/pki/ca.crt`,
    'client-certificate': `${config}/pki/dashboard.crt`,
    'client-key': `${config}/pki/dashboard.key`,
    control: controlUrl(plan, member),
  };
}

/**
 * The URL of the service that operates on members. In a lab of containers it is the image server, which has access to the engine's socket.
 * In other labs it is the supervisor.
 */
export function controlUrl(plan: LabPlan, member: MemberPlan | undefined): string | undefined {
  if (describeLab(plan).hasSupervisor)
    return member === undefined ? undefined : `https://127.0.0.1:${member.ports.control}`;
  const images = membersOf(plan, 'images')[0];
  return images === undefined ? undefined : `https://${inside(images, 'https')}`;
}

/** The URL of the page for a browser on this machine. */
export function pageUrl(plan: LabPlan, member: MemberPlan): string {
  return `http://${fromHost(plan, member, 'http')}`;
}
