using System.Globalization;
using Google.Protobuf;
using Microsoft.Playwright;
using WebEtcd.Bench.Disks;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;
using WebEtcd.SystemTests.Browser.Browsing;
using WebEtcd.SystemTests.Harness;
using static Microsoft.Playwright.Assertions;

namespace WebEtcd.SystemTests.Browser.Journeys;

/// <summary>"Trace a request" on real members.</summary>
[Collection(BrowserCollection.Name)]
public sealed class TraceJourneyTests(ChromiumFixture chromium) : ClusterTest
{
    private const int LinkMs = 40;
    private const int SyncMs = 100;

    /// <summary>The leader stays, also on a busy machine.</summary>
    private static readonly string[] Flags = ["--election-timeout=5000", "--slow-disk-handover=false"];

    [Fact]
    public async Task A_put_has_causal_steps_and_the_right_quorum_beside_other_writers_and_a_wrong_clock()
    {
        Assert.SkipWhen(SlowDisk.FindObstacle() is not null, "this system cannot delay syncs");
        ServerCluster cluster = Prepare(new ClusterOptions { HasFaultNetwork = true, HasSlowDisks = true, Flags = Flags });
        (ClusterMember serving, ClusterMember leader, ClusterMember slow) = (cluster.Members[0], cluster.Members[1], cluster.Members[2]);
        leader.Program = AnHourAhead(leader.Program);
        await cluster.StartAsync();
        await MakeLeaderAsync(cluster, leader);
        using HttpResponseMessage health = await leader.Process.Http.GetAsync("health", cluster.Ended);
        Assert.InRange((health.Headers.Date!.Value - DateTimeOffset.UtcNow).TotalMinutes, 50, 70);

        await using Window window = await chromium.OpenAsync(new Uri(serving.Ports.ClientUrl));
        await window.GoAsync("/ui/slow-requests");
        await window.Page.GetByRole(AriaRole.Link, new() { Name = "Trace a request" }).ClickAsync();
        TraceForm form = new(window.Page);
        AssertOrder(await form.TraceAsync("Linearizable read"), "for the read index", "needs no heartbeats", "reads the key", "gets the response");

        // The nearer follower has the entry first, but its disk is too slow for the quorum.
        cluster.Network!.Slow(serving.Name, TimeSpan.FromMilliseconds(LinkMs));
        serving.Disk!.DelayMs = SyncMs;
        slow.Disk!.DelayMs = 4000;
        Task<List<string>> tracing = form.TraceAsync("Put", "/traced");
        await Task.WhenAll(WriteUntilAsync(serving, tracing), WriteUntilAsync(leader, tracing));
        List<string> steps = await tracing;
        Tell(string.Join('\n', steps));

        var read = new RangeRequest { Key = ByteString.CopyFromUtf8("/traced") };
        string revision = Units.Count((await leader.Client.RangeAsync(read, Eventually.Deadline)).Value.Kvs[0].ModRevision);
        string commit = $"{leader.Name} commits entry";
        AssertOrder(
            steps, "The client sends a put", $"forwards the put to leader {leader.Name}", $"{leader.Name} appends the put",
            $"{serving.Name} appends entry", $"{serving.Name} has synced", commit, $"{serving.Name} learns of the commit",
            $"The client gets the response, at revision {revision}.");
        AssertOrder(steps, $"{leader.Name} appends the put", $"{leader.Name} has synced", commit, $"MVCC revision {revision}.", "watch event");
        await Expect(form.Fact("Quorum")).ToHaveTextAsync($"{serving.Name} and {leader.Name}");

        // Delays give lower bounds, which hold on any machine.
        IReadOnlyList<string> times = await form.Card.Locator(".step__time").AllTextContentsAsync();
        Assert.StartsWith("≈", TimeOf(commit), StringComparison.Ordinal);
        Assert.InRange(MsOf(TimeOf(commit)), (2 * LinkMs) + SyncMs, MsOf(TimeOf("gets the response")));
        Assert.True(MsOf(TimeOf("gets the response")) >= (4 * LinkMs) + SyncMs - 5);

        await Expect(form.Card.Locator(".trace__parts")).Not.ToContainTextAsync(slow.Name);
        await Expect(form.Card.Locator(".trace__fold")).ToContainTextAsync(slow.Name);

        slow.Disk.DelayMs = 0;
        await form.Card.GetByText("Show as a table").ClickAsync();
        await Expect(form.Card.Locator("tbody tr")).ToHaveCountAsync(steps.Count);
        await window.AssertCleanInBothThemesAsync("a traced put");

        string TimeOf(string text) => times[IndexOf(steps, text)];
    }

    private static ServerProgram AnHourAhead(ServerProgram program)
    {
        string? library = Directory.GetDirectories("/usr/lib").Append("/usr/lib")
            .Select(folder => Path.Combine(folder, "faketime", "libfaketimeMT.so.1"))
            .FirstOrDefault(File.Exists);
        Assert.SkipWhen(library is null, "libfaketime is missing");
        string[] variables = [$"LD_PRELOAD={library}", "FAKETIME=+1h", "FAKETIME_DONT_FAKE_MONOTONIC=1", "FAKETIME_FORCE_MONOTONIC_FIX=0"];
        return program with { File = "env", FirstArguments = [.. variables, program.File, .. program.FirstArguments] };
    }

    private static Task MakeLeaderAsync(ServerCluster cluster, ClusterMember member) => Eventually.TrueAsync($"{member.Name} leads", async () =>
    {
        ClusterMember leader = await cluster.LeaderAsync();
        await leader.Client.MoveLeaderAsync(member.Id, Eventually.Deadline);
        return leader == member;
    });

    /// <summary>These puts have the size of the traced one, so the members record them too.</summary>
    private static async Task WriteUntilAsync(ClusterMember member, Task end)
    {
        while (!end.IsCompleted)
        {
            Assert.True((await member.Client.PutAsync(new PutRequest { Key = ByteString.CopyFromUtf8("/others") }, Eventually.Deadline)).IsOk);
        }
    }

    private static double MsOf(string time) =>
        double.Parse(time.Trim('≈', ' ', 'm', 's'), CultureInfo.InvariantCulture) * (time.EndsWith("ms", StringComparison.Ordinal) ? 1 : 1000);

    private static int IndexOf(List<string> steps, string text) => steps.FindIndex(step => step.Contains(text, StringComparison.Ordinal));

    private static void AssertOrder(List<string> steps, params string[] texts)
    {
        int[] places = [.. texts.Select(text => IndexOf(steps, text))];
        Assert.True(places[0] >= 0 && places.SequenceEqual(places.Order()), $"{string.Join(", ", places)} in:\n{string.Join('\n', steps)}");
    }
}
