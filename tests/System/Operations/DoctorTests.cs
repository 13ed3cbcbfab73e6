using System.IO.Compression;
using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Histories;

namespace WebEtcd.SystemTests.Operations;

/// <c>webetcd doctor</c> on a cluster with problems.
public sealed class DoctorTests : ClusterTest
{
    private const string Secret = "marked-secret";

    [Fact]
    public async Task Doctor_names_the_missing_member_and_the_next_step()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "the command is WebEtcd's own");
        ServerCluster cluster = await StartAsync();
        ClusterMember[] members = [.. cluster.Members];

        // On a busy machine, doctor reports a slow disk or a late member for some seconds.
        CommandRun well = await Eventually.GetAsync("no finding", async () => await DoctorAsync(members[0]) is { ExitCode: 0 } calm ? calm : null);
        Assert.Matches("^n1 .*: no findings", well.Output);
        Assert.Contains("not known: No backups are set up.", well.Output, StringComparison.Ordinal);
        Assert.Contains("not known: No endpoint answered as n2, n3.", well.Output, StringComparison.Ordinal);
        await Eventually.TrueAsync("the proof of one cluster", async () =>
            (await DoctorAsync(members)).Output.Contains("The 3 endpoints were one cluster", StringComparison.Ordinal));

        await members[2].KillAsync();
        CommandRun ill = await Eventually.GetAsync("a finding", async () => await DoctorAsync(members[0], members[2]) is { } run && run.Output.Contains("n3 cannot be reached", StringComparison.Ordinal) ? run : null);
        Assert.Equal(1, ill.ExitCode);
        Assert.Contains("Otherwise start the member again with its data.", ill.Output, StringComparison.Ordinal);
        Assert.Contains($"{members[2].Ports.ClientUrl}: Connection refused", ill.Output, StringComparison.Ordinal);
        Assert.Contains($"n2 ({members[1].Ports.ClientUrl}): ", ill.Output, StringComparison.Ordinal);
        Assert.Single(ill.Output.Split('\n'), line => line.Contains("warning: n3 cannot be reached", StringComparison.Ordinal));
        Assert.DoesNotContain("Plan:", ill.Output, StringComparison.Ordinal);

        await members[1].KillAsync();
        string alone = await Eventually.GetAsync("a plan", async () =>
            (await DoctorAsync(members[0])).Output is var screen && screen.Contains("Start n1 once", StringComparison.Ordinal)
                ? screen
                : null);
        Assert.Contains("Follow the rest of this plan only if the data of n2, n3 is permanently lost.", alone, StringComparison.Ordinal);
        Assert.DoesNotContain("The newest of these data sets", alone, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Doctor_tells_clusters_apart_that_have_the_same_names_and_ids()
    {
        ServerCluster cluster = Prepare(new ClusterOptions { Program = ServerProgram.WebEtcd(), Size = 1 });
        ClusterMember[] twins = [cluster.Members[0], cluster.AddPlace("twin")];
        string peerUrl = twins[0].AdvertisedPeerUrl;
        foreach (ClusterMember twin in twins)
        {
            twin.Launch(["--name=default", $"--initial-advertise-peer-urls={peerUrl}", $"--initial-cluster=default={peerUrl}"]);
            await twin.WaitHealthyAsync();
        }

        CommandRun doctor = await DoctorAsync(twins);
        Assert.Contains("The endpoints belong to different clusters (2 processes run as member", doctor.Output, StringComparison.Ordinal);
        Assert.DoesNotContain("good:", doctor.Output, StringComparison.Ordinal);
        Assert.Equal(1, doctor.ExitCode);
    }

    [Fact]
    public async Task The_support_bundle_has_the_state_and_no_data()
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "the command is WebEtcd's own");
        ServerCluster cluster = await StartAsync(new ClusterOptions { Size = 1 });
        ClusterMember member = cluster.Members[0];
        await member.Client.PutAsync(Requests.Put($"{Secret}-key", $"{Secret}-value"), Eventually.Deadline);
        using TestDirectory directory = new();
        Directory.CreateDirectory(directory.Root);
        string file = directory["support.zip"];
        string[] arguments = [.. member.Program.FirstArguments, "doctor", "--endpoints", member.Ports.ClientUrl, "--bundle", file];

        // If the put was slow, that is a finding for ten seconds.
        await Eventually.TrueAsync("a bundle without a finding", async () =>
        {
            CommandRun run = await CommandRun.OfAsync(member.Program.File, arguments);
            Assert.Equal("", run.Errors);
            return run.ExitCode == 0;
        });
        using ZipArchive zip = await ZipFile.OpenReadAsync(file, TestContext.Current.CancellationToken);
        Assert.Equal(
            ["findings.json", "cluster.json", "settings.json", "log.txt", "metrics.txt", "state.txt"], zip.Entries.Select(entry => entry.FullName));
        foreach (ZipArchiveEntry entry in zip.Entries)
        {
            using StreamReader text = new(await entry.OpenAsync(TestContext.Current.CancellationToken));
            string content = await text.ReadToEndAsync(TestContext.Current.CancellationToken);
            Assert.NotEmpty(content);
            Assert.DoesNotContain(Secret, content, StringComparison.Ordinal);
        }
    }

    private static Task<CommandRun> DoctorAsync(params ClusterMember[] members) => CommandRun.OfAsync(
        members[0].Program.File,
        [.. members[0].Program.FirstArguments, "doctor", "--endpoints", string.Join(',', members.Select(member => member.Ports.ClientUrl))]);
}
