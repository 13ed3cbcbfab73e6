using System.Text;
using System.Text.Json;
using Google.Protobuf;
using WebEtcd.Shared.Protos;
using WebEtcd.SystemTests.Client;
using WebEtcd.SystemTests.Harness;
using WebEtcd.Testing;
using WebEtcd.Testing.Network;

namespace WebEtcd.SystemTests.Joining;

/// <summary>
/// The ways in which a member comes to serve without the cluster's state, and the members that keep serving without a quorum.
/// <c>EmptyNodeTests</c> in Node.Tests tries every call.
/// </summary>
public sealed class EmptyMemberTests : ClusterTest
{
    private const string Value = "a value that every backup has";
    private const string TimedOut = "request timed out|context deadline exceeded";
    private const string NoLogin = "user name is empty";
    private const string NoSpace = """{"action":"ACTIVATE","alarm":"NOSPACE","memberID":"1"}""";
    private const string Limit = """{"maxBytes":"1GiB"}""";
    private const string LocalRead = """{"key":"aw==","serializable":true}""";

    private static readonly ClusterOptions Options = new()
    {
        Program = ServerProgram.WebEtcd(),
        HasFaultNetwork = true,
        Flags = ["--bcrypt-cost=4"],
    };

    [Fact]
    public async Task A_late_founder_waits_also_after_a_restart_in_the_middle_of_its_replay()
    {
        ServerCluster cluster = Prepare(Options);
        (ClusterMember first, ClusterMember late) = (cluster.Members[0], cluster.Members[2]);
        cluster.Launch(first);
        cluster.Launch(cluster.Members[1]);
        await first.WaitHealthyAsync();
        await PutAsync(first, largeValues: 20);
        await EnableAuthenticationAsync(first);

        cluster.Network!.Isolate(late.Name);
        cluster.Launch(late);
        await ExpectWithheldAsync(late);

        // The key arrives long before the entry that enables authentication.
        LimitLinksTo(cluster, late, 500_000);
        await Eventually.TrueAsync("the key", async () => (await late.Client.StatusAsync(Patience.Long)).Value.Header.Revision > 2);
        cluster.Network.Isolate(late.Name);
        await ExpectWithheldAsync(late);
        await late.TerminateAsync();
        cluster.Launch(late);
        await ExpectWithheldAsync(late);

        cluster.Network.Heal();
        await late.WaitHealthyAsync();
        Assert.Contains(NoLogin, await CallAsync(late, "kv/range", LocalRead), StringComparison.Ordinal);
        Assert.DoesNotContain("NOSPACE", await CallAsync(first, "maintenance/alarm", "{}", await LoginAsync(first)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_founder_that_has_lost_its_disk_during_an_outage_waits_and_no_plan_builds_on_it()
    {
        ServerCluster cluster = await StartAsync(Options);
        ClusterMember wiped = cluster.Members[2];
        await PutAsync(wiped);
        await Task.WhenAll(cluster.Members.Select(member => member.KillAsync()));
        Directory.Delete(wiped.DataDirectory, recursive: true);

        cluster.Launch(wiped);

        await ExpectWithheldAsync(wiped);
        string running = await DoctorAsync($"--endpoints={wiped.Ports.ClientUrl}");
        await wiped.TerminateAsync();
        string stopped = await DoctorAsync($"--endpoints={wiped.Ports.ClientUrl}", $"--data-dir={wiped.DataDirectory}");
        Assert.All([running, stopped], plan => Assert.Contains("No data set can be chosen", plan, StringComparison.Ordinal));
        Assert.DoesNotContain("  1. ", running + stopped, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_empty_second_voter_names_its_peer_URL_and_only_the_first_can_be_forced()
    {
        ServerCluster cluster = await StartAsync(Options with { Size = 1 });
        ClusterMember first = cluster.Members[0];
        await PutAsync(first);
        ClusterMember added = cluster.AddPlace("n2");
        await MustAsync(first, "cluster/member/add", $$"""{"peerURLs":["{{added.AdvertisedPeerUrl}}"]}""");
        string advertisedPort = added.ListenPeerUrl;
        added.ListenPeerUrl = $"http://127.0.0.1:{LoopbackPorts.Free()}";

        cluster.LaunchAdded(added);

        await ExpectWithheldAsync(added);
        string alone = await DoctorAsync($"--endpoints={added.Ports.ClientUrl}");
        Assert.Contains($"must be able to reach {added.AdvertisedPeerUrl}", alone, StringComparison.Ordinal);
        Assert.DoesNotContain("--force-new-cluster", alone, StringComparison.Ordinal);
        Assert.Matches($"(?s)Set the data of n2 aside.*Start {first.Name} once", await DoctorAsync($"--endpoints={cluster.Endpoints}"));
        await added.TerminateAsync();
        added.ListenPeerUrl = advertisedPort;
        await cluster.RestartAsync(added);
        await ExpectServedAsync(added);
    }

    [Fact]
    public async Task A_member_with_join_waits_if_it_loses_its_leader_during_the_transfer()
    {
        ServerCluster cluster = Prepare(Options);
        ClusterMember replaced = cluster.Members[2];
        cluster.Members.ToList().ForEach(member => JoinTests.Launch(cluster, member));
        await JoinTests.ExpectVotersAsync(cluster);
        await PutAsync(replaced, largeValues: 20);
        await replaced.KillAsync();
        Directory.Delete(replaced.DataDirectory, recursive: true);

        LimitLinksTo(cluster, replaced, 100_000);
        JoinTests.Launch(cluster, replaced);
        await Eventually.PrintedAsync($"Member {replaced.Name} started", () => replaced.Process.Output);
        cluster.Network!.Isolate(replaced.Name);

        await ExpectWithheldAsync(replaced);
    }

    [Fact]
    public async Task An_old_member_serves_its_keys_but_changes_nothing_before_it_learns_of_authentication()
    {
        ServerCluster cluster = await StartAsync(Options with { Flags = [.. Options.Flags, "--election-timeout=3000"] });
        ClusterMember leader = await cluster.LeaderAsync();
        ClusterMember old = cluster.Members.First(member => member != leader);
        await MustAsync(old, "lease/grant", """{"ID":"7","TTL":"1000"}""");

        // The first limit of a cluster needs an answer from every member, which the isolated one could not get.
        await Eventually.TrueAsync("a limit", async () =>
            (await SendAsync(old, HttpMethod.Put, "/api/v1/limits/other/", Limit)).Contains("\"usage\"", StringComparison.Ordinal));
        await PutAsync(old);
        await old.TerminateAsync();
        await EnableAuthenticationAsync(leader);
        cluster.Network!.Isolate(old.Name);
        cluster.Launch(old);
        await ExpectServedAsync(old);

        Task<string>[] calls =
        [
            CallAsync(old, "maintenance/alarm", NoSpace),
            CallAsync(old, "kv/compaction", """{"revision":"2"}"""),
            CallAsync(old, "cluster/member/update", $$"""{"ID":"{{old.Id}}","peerURLs":["{{old.AdvertisedPeerUrl}}"]}"""),
            CallAsync(old, "lease/keepalive", """{"ID":"7"}"""),
            CallAsync(old, "lease/timetolive", """{"ID":"7","keys":true}"""),
            SendAsync(old, HttpMethod.Put, "/api/v1/limits/team/", Limit),
        ];

        // The first refusal stands after one election timeout, so the other calls have arrived by then.
        Assert.Contains("member not found", await CallAsync(old, "cluster/member/remove", """{"ID":"7"}"""), StringComparison.Ordinal);
        cluster.Network.Heal();
        Assert.All(await Task.WhenAll(calls), answer => Assert.Matches($"{NoLogin}|\"status\":401|{TimedOut}|no leader", answer));
    }

    [Fact]
    public async Task A_removed_member_and_one_that_was_restored_alone_serve_their_keys()
    {
        ServerCluster cluster = await StartAsync(Options);
        ClusterMember removed = await cluster.LeaderAsync();
        ClusterMember restored = cluster.Members.First(member => member != removed);
        await PutAsync(removed);
        await Eventually.TrueAsync("the removal", async () => (await removed.Client.MemberRemoveAsync(removed.Id)).IsOk);
        await removed.Process.WaitForExitAsync();
        await Task.WhenAll(cluster.Running.Select(member => member.KillAsync()));

        cluster.Launch(removed);
        byte[] backup = await ExpectServedAsync(removed);
        await removed.KillAsync();

        string file = restored.DataDirectory + ".db";
        await File.WriteAllBytesAsync(file, backup);
        Directory.Delete(restored.DataDirectory, recursive: true);
        CommandRun restore = await RunAsync(
            "snapshot", "restore", file, $"--data-dir={restored.DataDirectory}", $"--name={restored.Name}",
            $"--initial-cluster={cluster.InitialCluster}", $"--initial-advertise-peer-urls={restored.AdvertisedPeerUrl}");
        Assert.Equal(0, restore.ExitCode);
        cluster.Launch(restored);
        await ExpectServedAsync(restored);
    }

    [Fact]
    public async Task A_put_to_the_first_founder_waits_for_the_quorum_and_nothing_looks_faulty_but_that()
    {
        ServerCluster cluster = Prepare(Options with { Flags = ["--election-timeout=5000"] });
        ClusterMember first = cluster.Members[0];
        cluster.Launch(first);
        await WaitForPortAsync(first);
        using var findings = JsonDocument.Parse(await SendAsync(first, HttpMethod.Get, "/api/v1/findings", body: null));
        JsonElement own = findings.RootElement.GetProperty("findings").EnumerateArray()
            .Single(finding => finding.GetProperty("code").ValueEquals("member-without-state"));
        Assert.Equal("advice", own.GetProperty("level").GetString());
        Assert.Contains("If this cluster is new, start ", await DoctorAsync($"--endpoints={first.Ports.ClientUrl}"), StringComparison.Ordinal);

        Task<string> put = CallAsync(first, "kv/put", """{"key":"aw=="}""");
        await first.Client.StatusAsync(Patience.Long);
        Assert.False(put.IsCompleted);
        cluster.Launch(cluster.Members[1]);

        // On a busy machine, the second founder can take longer to start than a request waits.
        while ((await put).Contains("context deadline exceeded", StringComparison.Ordinal))
        {
            put = CallAsync(first, "kv/put", """{"key":"aw=="}""").Soon();
        }

        Assert.Contains("\"revision\"", await put, StringComparison.Ordinal);
        Assert.DoesNotContain("not announced", first.Output, StringComparison.Ordinal);
    }

    private static void LimitLinksTo(ServerCluster cluster, ClusterMember member, int bytesPerSecond)
    {
        foreach (ClusterMember other in cluster.Members.Where(other => other != member))
        {
            cluster.Network![other.Name, member.Name].BytesPerSecond = bytesPerSecond;
        }

        cluster.Network!.EndCuts();
    }

    /// <summary>Tries one read, one backup and one alarm.</summary>
    private static async Task ExpectWithheldAsync(ClusterMember member)
    {
        await WaitForPortAsync(member);
        string[] answers = await Task.WhenAll(
            CallAsync(member, "kv/range", LocalRead), CallAsync(member, "maintenance/snapshot", "{}"), CallAsync(member, "maintenance/alarm", NoSpace));
        Assert.All(answers, answer => Assert.Matches(TimedOut, answer));
    }

    /// <summary>Returns the member's backup.</summary>
    private static async Task<byte[]> ExpectServedAsync(ClusterMember member)
    {
        await WaitForPortAsync(member);
        Assert.Contains(ByteString.CopyFromUtf8(Value).ToBase64(), await CallAsync(member, "kv/range", LocalRead), StringComparison.Ordinal);
        string[] lines = (await CallAsync(member, "maintenance/snapshot", "{}")).Split('\n', StringSplitOptions.RemoveEmptyEntries);
        byte[] backup = [.. lines.SelectMany(line => JsonElement.Parse(line).GetProperty("result").GetProperty("blob").GetBytesFromBase64())];
        Assert.Contains(Value, Encoding.Latin1.GetString(backup), StringComparison.Ordinal);
        return backup;
    }

    /// <summary>The port of a process that waits to join has no status.</summary>
    private static Task WaitForPortAsync(ClusterMember member) =>
        Eventually.TrueAsync($"the port of {member.Name}", async () => (await member.Client.StatusAsync(TimeSpan.FromSeconds(2))).IsOk);

    /// <summary>Writes the key, and then values of 500 KB.</summary>
    private static async Task PutAsync(ClusterMember member, int largeValues = 0)
    {
        for (int i = 0; i <= largeValues; i++)
        {
            PutRequest put = i == 0
                ? new PutRequest { Key = ByteString.CopyFromUtf8("k"), Value = ByteString.CopyFromUtf8(Value) }
                : new PutRequest { Key = ByteString.CopyFromUtf8($"large/{i}"), Value = ByteString.CopyFrom(new byte[500_000]) };
            await Eventually.TrueAsync("a put", async () => (await member.Client.PutAsync(put, Patience.Long)).IsOk);
        }
    }

    private static async Task EnableAuthenticationAsync(ClusterMember member)
    {
        await MustAsync(member, "auth/user/add", """{"name":"root","password":"pw"}""");
        await MustAsync(member, "auth/user/grant", """{"user":"root","role":"root"}""");
        await MustAsync(member, "auth/enable", "{}");
    }

    private static async Task<string> LoginAsync(ClusterMember member) =>
        JsonElement.Parse(await MustAsync(member, "auth/authenticate", """{"name":"root","password":"pw"}""")).GetProperty("token").GetString()!;

    private static Task<string> MustAsync(ClusterMember member, string path, string body) => Eventually.GetAsync(
        path, async () => await CallAsync(member, path, body) is var answer && answer.Contains("\"header\"", StringComparison.Ordinal) ? answer : null);

    private static Task<string> CallAsync(ClusterMember member, string path, string body, string? token = null) =>
        SendAsync(member, HttpMethod.Post, "/v3/" + path, body, token);

    private static async Task<string> SendAsync(ClusterMember member, HttpMethod method, string path, string? body, string? token = null)
    {
        using HttpRequestMessage request = new(method, path) { Content = body is null ? null : new StringContent(body) };
        request.Headers.Authorization = token is null ? null : new("Bearer", token);
        using HttpResponseMessage response = await member.Process.Http.SendAsync(request);
        return await response.Content.ReadAsStringAsync();
    }

    private static async Task<string> DoctorAsync(params string[] flags) => (await RunAsync(["doctor", .. flags])).Output;

    private static Task<CommandRun> RunAsync(params string[] arguments) =>
        CommandRun.OfAsync(Options.Program.File, [.. Options.Program.FirstArguments, .. arguments]);
}
