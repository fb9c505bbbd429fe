await import('./npm-start.e2e.test.ts');
