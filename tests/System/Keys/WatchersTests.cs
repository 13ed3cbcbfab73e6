using System.Text.Json;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Keys;

/// <summary>Who gets a change, as a deployment script asks it.</summary>
public sealed class WatchersTests : ClusterTest
{
    [Fact]
    public async Task A_stalled_watcher_and_a_member_that_is_down_are_named()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd has no such API");
        ServerCluster cluster = await StartAsync();
        await using WatchingPrograms programs = await WatchingPrograms.StartAsync(cluster);
        ClusterMember asked = cluster.Members[0];
        ClusterMember stalledOn = WatchingPrograms.StalledOn(cluster);
        using KeysClient client = new(asked.Ports.ClientUrl);
        long revision = (await client.PutAsync("/keys/config/app", "new")).Ok().Json.GetProperty("revision").GetInt64();
        string wait = $"/watchers/config/app?revision={revision}";

        KeysAnswer stalled = await UntilAsync(client, $"{wait}&timeout=1", "sent to 11 of 12 watchers");
        Assert.Equal((409, "not_sent"), (stalled.Status, stalled.Problem));
        Assert.Matches($@"billing/2\.0 at 127\.0\.0\.1:\d+ on {stalledOn.Name} does not read\.", stalled.Text);
        JsonElement listed = stalled.Json.GetProperty("report").GetProperty("programs");
        Assert.Equal([WatchingPrograms.StalledProgram, WatchingPrograms.ReadingProgram], Texts(listed, "program"));
        Assert.Equal(3, Texts(listed[1].GetProperty("clients"), "member").Distinct().Count());

        Task<KeysAnswer> waiting = client.GetAsync($"{wait}&timeout=50&min=12");
        programs.Resume();
        Assert.Equal(12, (await waiting).Ok().Json.GetProperty("watchers").GetProperty("sent").GetInt32());
        Assert.Equal("too_few_watchers", (await UntilAsync(client, $"{wait}&timeout=0&min=13", "12 of 12 watchers")).Problem);
        KeysAnswer folder = await client.GetAsync($"/watchers/config/?revision={revision}&timeout=0");
        Assert.Contains("selects a folder", folder.Text, StringComparison.Ordinal);
        Assert.Equal("bad_parameter", (await client.GetAsync("/watchers/config/app?min=12")).Problem);
        Assert.Equal("future_revision", (await client.GetAsync("/watchers/config/app?revision=1000")).Problem);

        await stalledOn.KillAsync();
        KeysAnswer down = await UntilAsync(client, $"{wait}&timeout=0", "sent to 8 of 8 known watchers");
        Assert.Equal((409, "not_known"), (down.Status, down.Problem));
        Assert.Contains($"Member {stalledOn.Name} does not answer", down.Text, StringComparison.Ordinal);
    }

    private static string[] Texts(JsonElement rows, string name) =>
        [.. rows.EnumerateArray().Select(row => row.GetProperty(name).GetString()!)];

    /// <summary>On a busy machine, a member can answer too late, and a client that reads can be behind for a moment.</summary>
    private static Task<KeysAnswer> UntilAsync(KeysClient client, string target, string text) => Eventually.GetAsync(
        $"'{text}' from {target}",
        async () => await client.GetAsync(target) is var answer && answer.Text.Contains(text, StringComparison.Ordinal) ? answer : null);
}
