using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using WebEtcd.Node.Tests.Security;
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

            SyncAnswer answer = await host.SendAsync($"{Prune}&unchangedSince={planned}", file);
            Assert.True(answer.Error is "200 " or "409 keys_skipped" or "412 changed", answer.Text);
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
