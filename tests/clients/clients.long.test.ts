import { after, before, suite, test } from 'node:test';
import { Operator, testDeploymentTools } from '../support/clients.ts';
import { TestLab } from '../support/lab.ts';

/** Runs common client programs against a lab without containers. */
suite('common client programs', { timeout: 900_000 }, () => {
  const lab = new TestLab('clients');
  const operator = new Operator(lab);

  before(async () => {
    await lab.ok(['up', '--driver', 'hollow', '--etcd', '1', '--apiservers', '2', '--nodes', '1']);
  });
  after(async () => {
    operator.stop();
    await lab.remove();
  });

  test('a JavaScript operator keeps working when an API server or its own leader is killed', async () => {
    await operator.start();
    await operator.reconciles('first');
    await operator.survivesEachApiServer();
    await operator.killLeader();
    await operator.reconciles('by the other one');
    await operator.cleansUp();
  });

  testDeploymentTools(lab);
});
