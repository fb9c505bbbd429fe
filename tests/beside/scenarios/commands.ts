import type { Scenarios, Stage } from '../stage.ts';

async function type(s: Stage, lines: string): Promise<void> {
  for (const line of lines.trim().split(/\n\s*/)) await s.kubectl(line);
}

/** The kubectl commands that the Kubernetes tutorials use. */
export const commands: Scenarios = {
  async 'commands-for-a-deployment'(s) {
    await type(
      s,
      `create deployment web --image=web:1 --port=80
       expose deployment web --port=80
       set env deployment/web A=1
       set resources deployment/web --limits=cpu=100m
       annotate deployment web kubernetes.io/change-cause=first
       rollout restart deployment/web
       scale deployment web --current-replicas=5 --replicas=2`,
    );
    await s.until('deployments/web', 'status.conditions.Progressing.reason', 'NewReplicaSetAvailable');
    await type(
      s,
      `get all -o wide --show-labels
       rollout undo deployment/web --to-revision=1
       rollout undo deployment/web --to-revision=9
       rollout history deployment/web
       get deployment web --subresource=scale
       delete deployment,service -l app=web`,
    );
  },

  async 'commands-that-create'(s) {
    await type(
      s,
      `create configmap settings --from-literal=a=1
       create secret docker-registry login --docker-username=a --docker-password=b
       create serviceaccount robot
       create role reading --verb=get --resource=pods,deployments
       create rolebinding reading --role=reading --serviceaccount=default:robot
       create cronjob yearly --image=web:1 --schedule=@yearly
       create job once --from=cronjob/yearly
       create quota small --hard=count/secrets=5,pods=5 --scopes=BestEffort
       create quota small --hard=count/secrets=5,pods=5
       create pdb web --selector=app=web --max-unavailable=1
       create ingress web --class=other --rule=a.example/*=web:80,tls=login
       create service externalname alias --external-name=db.example.com`,
    );
    await s.until('jobs/once', 'status.conditions.Complete.status', 'True');
    const kinds =
      'secrets,roles,rolebindings,cronjobs,jobs,resourcequotas,poddisruptionbudgets,ingresses,services';
    await s.see(...kinds.split(','));
    await s.kubectl(`get configmaps,serviceaccounts,${kinds} -o wide`);
  },
};
