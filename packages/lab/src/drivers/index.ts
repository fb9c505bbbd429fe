import type { DriverName } from '../core/plan.ts';
import type { LabFolder } from '../folder/folder.ts';
import type { Driver } from './driver.ts';

/** Only loads the driver that is used. With a folder, the driver is set up for the engine of that lab. */
export async function driverOf(name: DriverName, folder?: LabFolder): Promise<Driver> {
  switch (name) {
    case 'docker':
      if (folder !== undefined) await (await import('./docker/lab-engine.ts')).useEngineOf(folder);
      return new (await import('./docker/driver.ts')).DockerDriver();
    case 'netns':
      return new (await import('./netns/driver.ts')).NetnsDriver();
    case 'hollow':
      return new (await import('./hollow/driver.ts')).HollowDriver();
  }
}
