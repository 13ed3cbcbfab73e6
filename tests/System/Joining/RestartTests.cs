using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Joining;

/// <summary>Starts of members that would harm a cluster: with a flag that was left in place, and on a copy of a data directory.</summary>
public sealed class RestartTests : ClusterTest
{
    private const string Force = "--force-new-cluster";

    [Fact]
    public async Task Neither_a_flag_nor_a_copy_defeats_a_quorum_and_a_lost_quorum_is_recovered()
    {
        ServerCluster cluster = Prepare(new ClusterOptions { Program = ServerProgram.WebEtcd() });
        await cluster.StartAsync();
        (ClusterMember first, ClusterMember second, ClusterMember third) = (cluster.Members[0], cluster.Members[1], cluster.Members[2]);
        string founders = cluster.InitialCluster;
        ClusterMember clone = cluster.AddPlace("n4");

        await third.TerminateAsync();
        Copy(third.DataDirectory, clone.DataDirectory);
        third.Launch(founders, "new", [Force]);
        await ExpectFindingAsync(third, "was not applied, because enough members answer");
        await third.WaitHealthyAsync();

        clone.Launch([]);
        await ExpectFindingAsync(clone, "on a clone of this data directory");
        await clone.KillAsync();

        // After a power failure, the member with the flag starts first.
        await Task.WhenAll(first.KillAsync(), second.KillAsync(), third.KillAsync());
        third.Launch(founders, "new", [Force]);
        await ExpectFindingAsync(third, "was not applied, because the previous start also had that flag");
        first.Launch(founders, "new", []);
        second.Launch(founders, "new", []);
        await Task.WhenAll(first.WaitHealthyAsync(), second.WaitHealthyAsync(), third.WaitHealthyAsync());

        // The flag is new to this member, and the quorum cannot answer.
        await first.KillAsync();
        await Task.WhenAll(second.PauseAsync(), third.PauseAsync());
        first.Launch(founders, "new", [Force]);
        await first.WaitHealthyAsync();
        await Task.WhenAll(second.ResumeAsync(), third.ResumeAsync());
        await ExpectFindingAsync(second, "n1 has forced a new cluster");
        await Task.WhenAll(second.WaitHealthyAsync(), third.WaitHealthyAsync());

        await Task.WhenAll(second.KillAsync(), third.KillAsync());
        second.Launch(founders, "new", []);
        await ExpectFindingAsync(second, "has removed this one");
    }

    [Fact]
    public async Task Doctor_names_members_that_were_founded_with_another_token()
    {
        ServerCluster cluster = Prepare(new ClusterOptions { Program = ServerProgram.WebEtcd(), Size = 1 });
        ClusterMember first = cluster.Members[0];
        ClusterMember second = cluster.AddPlace("n2");
        first.Launch(cluster.InitialCluster, "new", []);
        second.Launch([$"--initial-cluster={second.Name}={second.AdvertisedPeerUrl}", "--initial-cluster-token=other"]);

        await ExpectFindingAsync(first, $"{second.AdvertisedPeerUrl} is in another cluster");
        await ExpectFindingAsync(second, "The endpoints belong to different clusters", first);
    }

    private static void Copy(string from, string to)
    {
        foreach (string folder in Directory.GetDirectories(from, "*", SearchOption.AllDirectories))
        {
            Directory.CreateDirectory(Path.Combine(to, Path.GetRelativePath(from, folder)));
        }

        foreach (string file in Directory.GetFiles(from, "*", SearchOption.AllDirectories))
        {
            File.Copy(file, Path.Combine(to, Path.GetRelativePath(from, file)));
        }
    }

    private static Task ExpectFindingAsync(ClusterMember member, string text, ClusterMember? other = null) => Eventually.TrueAsync(
        $"doctor says '{text}' of {member.Name}",
        async () =>
        {
            Assert.True(member.IsRunning, member.Output);
            string endpoints = $"--endpoints={member.Ports.ClientUrl},{other?.Ports.ClientUrl}".TrimEnd(',');
            CommandRun doctor = await CommandRun.OfAsync(member.Program.File, [.. member.Program.FirstArguments, "doctor", endpoints]);
            return doctor.Output.Contains(text, StringComparison.Ordinal);
        });
}
