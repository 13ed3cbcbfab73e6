using System.Buffers.Binary;
using System.Numerics;
using System.Text;
using System.Text.RegularExpressions;
using WebEtcd.SystemTests.Harness;

namespace WebEtcd.SystemTests.Joining;

/// <summary>
/// Members with --join and authentication come to have different timelines. The operator does what the manual says: runs doctor, chooses a
/// history, and takes the printed steps.
/// </summary>
public sealed partial class OtherHistoryTests : ClusterTest
{
    private const string Password = "a-password-of-root";
    private const string Stopped = "This member is on another timeline";

    private ServerCluster _cluster = null!;
    private string _etcdctl = "";

    private string PasswordFile => _cluster.Members[0].DataDirectory + ".password";

    [Fact]
    public async Task Two_machines_come_back_from_snapshots_and_the_cluster_ends_with_all_writes_of_the_third()
    {
        ClusterMember[] members = await FoundAsync();
        (ClusterMember[] setBack, ClusterMember newest) = (members[..2], members[2]);
        await EtcdctlAsync(newest, "put early 1");
        await StopAsync(members);
        await ShellAsync(string.Join(" && ", setBack.Select(member => $"cp -a '{member.DataDirectory}' '{member.DataDirectory}.snapshot'")));
        await StartMembersAsync(members);
        string[] late = ["late/1", "late/2", "late/3"];
        foreach (string key in late)
        {
            await EtcdctlAsync(newest, $"put {key} 1");
        }

        await StopAsync(members);
        foreach (ClusterMember member in setBack)
        {
            Directory.Delete(member.DataDirectory, recursive: true);
            Directory.Move(member.DataDirectory + ".snapshot", member.DataDirectory);
        }

        await StartMembersAsync(setBack);
        await EtcdctlAsync(setBack[0], "put other 1");
        Launch(newest);

        // Depending on their terms, either side wins the next election. The members of the other side stop.
        await Eventually.PrintedAsync(Stopped, () => _cluster.Output);
        await TakeStepsAsync(await ReadStepsAsync(asked: setBack[0], kept: "n3"));

        foreach (ClusterMember member in members)
        {
            await member.WaitHealthyAsync();
            string keys = await EtcdctlAsync(member, "get '' --prefix --keys-only");
            Assert.Equal(["early", .. late], keys.Split('\n', StringSplitOptions.RemoveEmptyEntries));
        }

        await EtcdctlAsync(setBack[0], "put afterwards 1");
        Assert.All(setBack, member => Assert.Single(Directory.GetDirectories(member.DataDirectory, "member.kept-*")));
    }

    [Fact]
    public async Task A_member_whose_store_differs_waits_also_after_a_restart_until_the_history_of_the_others_is_chosen()
    {
        const string Value = "a-value-that-no-client-reads";
        ClusterMember[] members = await FoundAsync();
        ClusterMember member = members[2];
        await EtcdctlAsync(member, $"put cold {Value}");

        // The stop takes a checkpoint, which writes the value into a file of the store.
        await member.TerminateAsync();
        await ChangeValueAsync(Path.Combine(member.DataDirectory, "member", "store-1", "rev.log.00000000"), Encoding.UTF8.GetBytes("cold" + Value));
        Launch(member);
        await Eventually.PrintedAsync("its store differs from that of the others", () => member.Output);
        await ExpectRefusalAsync(members[0], "put warm 1");

        await member.KillAsync();
        Launch(member);
        await ExpectRefusalAsync(member, "get cold --consistency=s");
        string[] steps = await ReadStepsAsync(asked: members[0], kept: "n1, n2");
        await TakeStepsAsync([.. steps.Where(step => !step.Contains("alarm disarm", StringComparison.Ordinal))]);

        // The operator has skipped a step, and asks again.
        string screen = await Eventually.GetAsync("the step that is left", async () =>
            await DoctorAsync(members[1]) is var text && text.Contains("Only the alarm remains", StringComparison.Ordinal) ? text : null);
        Assert.DoesNotContain("--force-new-cluster", screen, StringComparison.Ordinal);
        await TakeStepsAsync(StepsAfter(screen, "Plan:"));

        await member.WaitHealthyAsync();
        Assert.Equal(Value, (await EtcdctlAsync(member, "get cold --print-value-only")).Trim());
        await EtcdctlAsync(member, "put warm 1");
    }

    private static async Task<string> ShellAsync(string command)
    {
        CommandRun run = await CommandRun.OfAsync("sh", ["-c", command]);
        Assert.True(run.ExitCode == 0, $"{command}: {run.Output}{run.Errors}");
        return run.Output;
    }

    private static Task StopAsync(IEnumerable<ClusterMember> members) => Task.WhenAll(members.Select(member => member.TerminateAsync()));

    /// <summary>Flips a bit of a stored value and keeps the checksum of its record right, as faulty memory does.</summary>
    private static async Task ChangeValueAsync(string file, byte[] keyAndValue)
    {
        const int HeaderBytes = 56;
        byte[] bytes = await File.ReadAllBytesAsync(file);
        int key = bytes.AsSpan().IndexOf(keyAndValue);
        Assert.True(key >= HeaderBytes, $"{file} lacks the value");

        // CRC-32C is linear: a change of the last byte changes it by the checksum of that change.
        bytes[key + keyAndValue.Length - 1] ^= 1;
        uint checksum = BinaryPrimitives.ReadUInt32LittleEndian(bytes.AsSpan(key - HeaderBytes)) ^ BitOperations.Crc32C(0, (byte)1);
        BinaryPrimitives.WriteUInt32LittleEndian(bytes.AsSpan(key - HeaderBytes), checksum);
        await File.WriteAllBytesAsync(file, bytes);
    }

    private static async Task<string> DoctorAsync(ClusterMember asked)
    {
        string[] arguments = [.. asked.Program.FirstArguments, "doctor", $"--endpoints={asked.Ports.ClientUrl}", $"--user=root:{Password}"];
        return (await CommandRun.OfAsync(asked.Program.File, arguments)).Output;
    }

    private static string[] StepsAfter(string screen, string title) =>
    [
        .. screen.Split('\n', StringSplitOptions.TrimEntries)
            .SkipWhile(line => line != title)
            .Select(line => NumberedStep().Match(line))
            .SkipWhile(step => !step.Success)
            .TakeWhile(step => step.Success)
            .Select(step => step.Groups[1].Value),
    ];

    [GeneratedRegex(@"^\d+\. (.+)$")]
    private static partial Regex NumberedStep();

    private async Task<ClusterMember[]> FoundAsync()
    {
        _etcdctl = $"'{ServerProgram.EtcdTool("etcdctl")}' --dial-timeout=30s --command-timeout=30s --password={Password} ";
        _cluster = Prepare(new ClusterOptions { Program = ServerProgram.WebEtcd() });
        await File.WriteAllTextAsync(PasswordFile, Password);
        await StartMembersAsync([.. _cluster.Members]);
        return [.. _cluster.Members];
    }

    private void Launch(ClusterMember member, params string[] flags) =>
        JoinTests.Launch(_cluster, member, [$"--root-password-file={PasswordFile}", "--bcrypt-cost=4", .. flags]);

    private Task StartMembersAsync(ClusterMember[] members)
    {
        Array.ForEach(members, member => Launch(member));
        return Task.WhenAll(members.Select(member => member.WaitHealthyAsync()));
    }

    private string Etcdctl(ClusterMember member, string command) => $"{_etcdctl}--user=root --endpoints={member.Ports.ClientUrl} {command}";

    private Task<string> EtcdctlAsync(ClusterMember member, string command) => ShellAsync(Etcdctl(member, command));

    private Task ExpectRefusalAsync(ClusterMember member, string command) => Eventually.TrueAsync($"{member.Name} refuses '{command}'", async () =>
        (await CommandRun.OfAsync("sh", ["-c", Etcdctl(member, command)])).Errors.Contains("corrupt cluster", StringComparison.Ordinal));

    /// <summary>Waits until doctor, asked at one member, has read all, and offers to keep that history.</summary>
    private static Task<string[]> ReadStepsAsync(ClusterMember asked, string kept) => Eventually.GetAsync($"steps for {kept}", async () =>
    {
        string output = await DoctorAsync(asked);
        string[] steps = StepsAfter(output, $"To keep the timeline of {kept}:");
        return steps.Length > 0 && !output.Contains("could not be reached", StringComparison.Ordinal) ? steps : null;
    });

    private async Task TakeStepsAsync(string[] steps)
    {
        foreach (string step in steps)
        {
            Tell(step);
            bool isForAll = step.Contains("all members", StringComparison.Ordinal);
            string[] parts = step.Split(": ", 2);
            ClusterMember[] named = [.. _cluster.Members.Where(member => isForAll || Regex.IsMatch(parts[0], $@" {member.Name}\b"))];
            if (step.StartsWith("Start ", StringComparison.Ordinal))
            {
                string[] flags = step.Contains("--force-new-cluster", StringComparison.Ordinal) ? ["--force-new-cluster"] : [];
                Array.ForEach(named, member => Launch(member, flags));
            }
            else if (step.StartsWith("Stop ", StringComparison.Ordinal))
            {
                await StopAsync(named);
            }
            else if (parts is [_, var command])
            {
                // The members refuse a removal in the first seconds of their connections, and the operator then repeats it.
                string line = command.Replace("etcdctl ", _etcdctl, StringComparison.Ordinal);
                await Eventually.TrueAsync(step, async () => (await CommandRun.OfAsync("sh", ["-c", line])).ExitCode == 0);
            }
            else
            {
                Assert.StartsWith("Copy ", step, StringComparison.Ordinal);
            }
        }

        await Eventually.TrueAsync("three voters", async () =>
        {
            CommandRun list = await CommandRun.OfAsync("sh", ["-c", Etcdctl(_cluster.Members[0], "member list")]);
            return list.Output.Split('\n').Count(line => line.EndsWith(", false", StringComparison.Ordinal)) == _cluster.Members.Count;
        });
    }
}
