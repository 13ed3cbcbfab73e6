using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Node.Tests.Rest;

/// <summary>Writers race plan and apply, beside hotfixes and registrations. The history then shows what each apply has replaced.</summary>
public sealed class RacingSyncTests(SyncHost host) : IClassFixture<SyncHost>
{
    private const string Prune = "POST import//app?overwrite&prune";
    private const int Writers = 3;
    private const int Rounds = 15;
    private const int Names = 8;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    public async Task No_apply_replaces_what_its_plan_has_not_shown(int seed)
    {
        await host.ResetAsync("/app=0", "/app/anchor=0", "/app0=0", "/apple/0=0");
        ConcurrentBag<(long Planned, long Written)> applies = [];

        // Some changes come between the check and the write, which chance alone would seldom hit.
        int steps = 0;
        host.Bench.BeforeStep = _ => Interlocked.Increment(ref steps) is var step && step % 3 == 0
            ? ChangeAsync(new Random(seed + step), $"late{step}")
            : Task.CompletedTask;
        await Task.WhenAll(Enumerable.Range(0, Writers).Select(writer => WriteAsync(new Random((seed * Writers) + writer), writer, applies)));

        Assert.NotEmpty(applies);
        foreach ((long planned, long written) in applies)
        {
            (Dictionary<string, KeyValue> shown, Dictionary<string, KeyValue> before, Dictionary<string, KeyValue> after) =
                (await ReadAsync(planned), await ReadAsync(written - 1), await ReadAsync(written));
            foreach (string key in before.Keys.Union(after.Keys).Where(key => !Equals(before.GetValueOrDefault(key), after.GetValueOrDefault(key))))
            {
                string place = $"seed {seed}: {key} in revision {written}, planned at {planned}";
                Assert.True(key.StartsWith("/app/", StringComparison.Ordinal), place);
                Assert.True(Equals(shown.GetValueOrDefault(key), before.GetValueOrDefault(key)), place);
                Assert.True(after.ContainsKey(key) || before[key].Lease == 0, place);
            }
        }
    }

    /// <summary>
    /// The oldest key of a queue holds its lock. So a lock has one holder as long as only its clients and their leases change its keys.
    /// </summary>
    [Theory]
    [Trait(Gate.Trait, Gate.Only)]
    [InlineData(1)]
    [InlineData(2)]
    public async Task No_lock_has_two_holders_or_outlives_its_lease(int seed)
    {
        long start = await host.ResetAsync("/app/anchor=0");
        byte[] backup = await host.BackUpAsync();
        Random late = new(seed);
        host.Bench.BeforeStep = _ => UseLockAsync(Next(late, 8));
        await Task.WhenAll(Enumerable.Range(0, Writers).Select(writer => RunAllKindsAsync(new Random((seed * Writers) + writer), start, backup)));
        await host.Node.ExpireLeasesAsync();

        SyncAnswer history = await host.SendAsync($"GET changes?contains=/lock/&from={start + 1}&limit=1000");
        JsonElement[] changes = [.. history.Json.GetProperty("changes").EnumerateArray()];
        Assert.Contains(changes, static change => change.GetProperty("kind").ValueEquals("delete"));
        Assert.All(changes, change => Assert.False(change.TryGetProperty("run", out _), $"seed {seed}: {change}"));
        Assert.DoesNotContain("/lock/", await host.AllAsync(), StringComparison.Ordinal);

        static int Next(Random random, int limit)
        {
            lock (random)
            {
                return random.Next(limit);
            }
        }
    }

    private async Task UseLockAsync(int choice)
    {
        try
        {
            await (choice switch { 0 => host.Node.ExpireLeasesAsync(), < 5 => host.LockAsync("/app/lock", "v"), _ => Task.CompletedTask });
        }
        catch (EtcdException error) when (error.Error == EtcdErrors.LeaseNotFound)
        {
            // The lease has expired before its client could queue.
        }
    }

    private async Task RunAllKindsAsync(Random random, long start, byte[] backup)
    {
        string? run = null;
        for (int round = 0; round < Rounds; round++)
        {
            await UseLockAsync(random.Next(5));
            long now = await host.PutAsync($"/app/{random.Next(Names)}=v");
            string export = (await host.SendAsync("GET export//app")).Text;
            await UseLockAsync(random.Next(5));
            await host.Bench.RunAsync(await host.Bench.PlanCopyAsync("/app/", "/copy/", removes: random.Next(4) == 0));
            SyncAnswer answer = await (random.Next(5) switch
            {
                0 => host.SendAsync($"{Prune}&replaceAll&leased=remove", export),
                1 => host.SendAsync("POST replace//app", """{"find":"v","with":"w"}"""),
                2 => host.SendAsync($"POST restore//app?replaceAll&revision={random.NextInt64(start, now + 1)}"),
                3 when run is not null => host.SendAsync($"POST runs/{run}/undo"),
                _ => host.SendBytesAsync("POST restore//app", backup),
            });

            // A move can empty the folder just before its export.
            Assert.True(answer.Error is "200 " or "400 bad_file", answer.Text);
            run = answer["run"] ?? run;
        }
    }

    private async Task WriteAsync(Random random, int writer, ConcurrentBag<(long Planned, long Written)> applies)
    {
        for (int round = 0; round < Rounds; round++)
        {
            string value = $"{writer}-{round}";
            string file = JsonSerializer.Serialize(Enumerable.Range(0, Names).Where(_ => random.Next(3) == 0)
                .Select(name => KeyValuePair.Create($"{name}", value)).Append(KeyValuePair.Create("anchor", "0")).ToDictionary());
            long planned = long.Parse((await host.SendAsync(Prune + "&dryRun", file))["revision"]!, CultureInfo.InvariantCulture);
            if (random.Next(3) == 0)
            {
                await ChangeAsync(random, $"hotfix{value}");
            }

            string leased = random.Next(2) == 0 ? "&leased=remove" : "";
            SyncAnswer answer = await host.SendAsync($"{Prune}&unchangedSince={planned}{leased}", file);
            Assert.True(answer.Error is "200 " or "409 keys_skipped" or "409 has_lease" or "412 changed", answer.Text);
            Assert.True(answer.Status != 200 || answer["skipped"] == "0", answer.Text);
            if (answer["firstRevision"] is { } written)
            {
                Assert.Equal(written, answer["lastRevision"]);
                applies.Add((planned, long.Parse(written, CultureInfo.InvariantCulture)));
            }
        }
    }

    private Task ChangeAsync(Random random, string value)
    {
        string key = $"/app/{random.Next(Names)}";
        return random.Next(4) switch
        {
            0 => host.Bench.DeleteAsync(key),
            1 => host.PutLeasedAsync(key, value),
            _ => host.PutAsync($"{key}={value}"),
        };
    }

    private async Task<Dictionary<string, KeyValue>> ReadAsync(long revision)
    {
        RangeRequest all = new() { Key = AuthNode.Bytes("\0"), RangeEnd = AuthNode.Bytes("\0"), Revision = revision };
        return (await host.Node.Keys.RangeAsync(all, host.Root)).Kvs.ToDictionary(static kv => kv.Key.ToStringUtf8());
    }
}
