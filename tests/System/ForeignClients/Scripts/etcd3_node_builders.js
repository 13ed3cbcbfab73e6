// The builders of the npm package etcd3: every kind of read, write, condition and watch, also in a namespace.
'use strict';
const { event, step } = require('./report.js');

async function reads(client) {
  const first = (await client.put('b/a').value('10').exec()).header.revision;
  for (const [name, value] of [['b/c', '7'], ['b/b', '{"n":1}'], ['b/c', '8']]) await client.put(name).value(value).exec();
  await step('kinds of a value', async () => [
    await client.get('b/a').number(), await client.get('b/b').json(), await client.get('b/a').buffer(), await client.get('b/a').exists(), await client.get('b/z').exists()]);
  await step('at a revision', () => client.getAll().prefix('b/').revision(first).strings());
  await step('serializable', () => client.get('b/c').serializable(true).string());
  await step('by revision', async () => [
    await client.getAll().prefix('b/').minModRevision(first + 1 + '').keys(), await client.getAll().prefix('b/').maxCreateRevision(first).keys(),
    await client.getAll().prefix('b/').maxModRevision(first).keys(), await client.getAll().prefix('b/').minCreateRevision(+first + 2).keys()]);
  for (const target of ['Key', 'Version', 'Create', 'Mod', 'Value']) {
    await step(`sorted by ${target}`, async () => [await client.getAll().prefix('b/').sort(target, 'Ascend').keys(), await client.getAll().prefix('b/').sort(target, 'Descend').keys()]);
  }
  await step('in a range', async () => [await client.getAll().inRange({ start: 'b/a', end: 'b/c' }).keys()]);
  await step('a revision to come', () => client.get('b/a').revision(100000).string());
}

async function writes(client) {
  await step('touch', async () => {
    await client.put('b/a').touch();
    return (await client.get('b/a').exec()).kvs.map(kv => [kv.value.toString(), kv.version]);
  });
  await step('touch nothing', () => client.put('b/none').touch());
  await step('a new value, the same lease', async () => {
    const lease = client.lease(50, { autoKeepAlive: false });
    await lease.put('b/a').value('9');
    await client.put('b/a').ignoreLease().value('11');
    const kept = (await client.get('b/a').exec()).kvs[0];
    await lease.revoke();
    return [kept.lease !== '0', kept.value.toString(), await client.get('b/a').string()];
  });
  await step('delete a range', () => client.delete().inRange({ start: 'b/b', end: 'b/c' }).exec().then(answer => answer.deleted));
  await step('all of a namespace', async () => {
    const inner = client.namespace('in/');
    await inner.put('x').value('1').exec();
    await inner.put('y').value('2').exec();
    const [all, outside] = [await inner.getAll().strings(), await client.getAll().prefix('in/').keys()];
    return [all, outside, (await inner.delete().all().exec()).deleted, await client.getAll().prefix('in/').count()];
  });
}

async function conditions(client) {
  const at = (await client.get('b/c').exec()).kvs[0];
  const tried = (...condition) => client.if('b/c', ...condition).then().commit().then(answer => answer.succeeded);
  await step('conditions', async () => [
    await tried('Mod', '==', at.mod_revision), await tried('Create', '<', at.mod_revision), await tried('Version', '!=', 1), await tried('Value', '>', '9'), await tried('Lease', '==', 0)]);
  await step('a write between', async () => {
    let rounds = 0;
    await client.stm({ prefetch: ['b/c'] }).transact(async tx => {
      const seen = await tx.get('b/c').number();
      if (++rounds === 1) await client.put('b/c').value('100');
      await tx.put('b/c').value(seen + 1);
    });
    return [rounds, await client.get('b/c').string()];
  });
  await step('a write between each time', () => client.stm({ retries: 1 }).transact(async tx => {
    const seen = await tx.get('b/c').number();
    await client.put('b/c').value(seen + 1);
    await tx.put('b/c').value('never');
  }));
}

async function watches(client) {
  const first = (await client.put('v/1').value('old').exec()).header.revision;
  await step('only deletes, from a revision', async () => {
    const watcher = await client.namespace('v/').watch().key('1').only('delete').startRevision(first).create();
    const [gone] = await Promise.all([event(watcher, 'delete'), client.delete().key('v/1').exec()]);
    await watcher.cancel();
    return [gone.key.toString(), +gone.mod_revision - first];
  });
  await step('what is compacted', async () => {
    await client.kv.compact({ revision: +first + 1, physical: true });
    return event(client.watch().key('v/1').startRevision(first).watcher(), 'put');
  });
  await step('many on one stream', async () => {
    const watchers = await Promise.all([...Array(40).keys()].map(i => client.watch().key(`v/m${i}`).create()));
    const seen = Promise.all(watchers.map(watcher => event(watcher, 'put')));
    await client.if('v/none', 'Version', '==', 0).then(...watchers.map((_, i) => client.put(`v/m${i}`).value(`${i}`))).commit();
    const sum = (await seen).reduce((total, kv) => total + +kv.value, 0);
    await Promise.all(watchers.map(watcher => watcher.cancel()));
    return sum;
  });
}

async function holders(client) {
  await step('one at a time', async () => {
    const order = [];
    await client.lock('one').do(async () => {
      order.push(await client.lock('one').acquire().then(() => 'both', error => error.constructor.name));
    });
    await client.lock('one').do(() => order.push('next'));
    return order;
  });
  await step('a lease that goes on', async () => {
    const lease = client.lease(9);
    await lease.put('b/l').value('v');
    const beat = await event(lease, 'keepaliveSucceeded');
    await lease.revoke();
    return [beat.TTL, lease.revoked(), await client.get('b/l').string()];
  });
  await step('a lease that somebody takes away', async () => {
    const lease = client.lease(9);
    const lost = event(lease, 'lost');
    await client.leaseClient.leaseRevoke({ ID: await lease.grant() });
    return (await lost).constructor.name;
  });
  await step('an election and its observer', async () => {
    const [one, two] = [client.election('post', 20), client.election('post', 20)];
    const observer = await one.observe();
    const changes = [];
    const changed = () => event(observer, 'change').then(leader => changes.push(leader ?? 'nobody'));
    const first = one.campaign('first');
    await Promise.all([changed(), first.wait()]);
    const second = two.campaign('second');
    await second.getCampaignKey();
    await Promise.all([changed(), first.proclaim('still first')]);
    await Promise.all([changed(), first.resign(), second.wait()]);
    await second.resign();
    await observer.cancel();
    return changes;
  });
}

exports.run = async client => {
  for (const part of [reads, writes, conditions, watches, holders]) await part(client);
};
