using WebEtcd.SystemTests.Harness;
using WebEtcd.SystemTests.Histories;

namespace WebEtcd.SystemTests.Backups;

/// <summary>Scheduled backups of a node.</summary>
public sealed class ScheduledBackupTests : ClusterTest
{
    [Fact]
    public async Task Each_start_finds_the_next_backup_from_the_existing_files()
    {
        using TestDirectory directory = new();
        ServerCluster cluster = await StartAsync(directory, "1h");
        string first = await FileAsync(directory);
        CommandRun status = await RunAsync(cluster.Members[0], "snapshot", "status", first);
        Assert.Equal((0, ""), (status.ExitCode, status.Errors));
        Assert.True(OperatingSystem.IsWindows() || File.GetUnixFileMode(first) == (UnixFileMode.UserRead | UnixFileMode.UserWrite), "others may read the backup");

        await cluster.Members[0].TerminateAsync();
        await cluster.RestartAsync(cluster.Members[0]);
        await cluster.Members[0].Client.PutAsync(Requests.Put("a", "b"), Eventually.Deadline);
        Assert.Equal([first], Directory.GetFiles(directory["backups"]));

        // Two old backups with their notes, and an older one that nothing proves to be this cluster's.
        await cluster.Members[0].TerminateAsync();
        string note = await File.ReadAllTextAsync(Directory.GetFiles(directory["backups/clusters"], Path.GetFileName(first) + ".*").Single());
        foreach (string name in (string[])["n1-20200102T000000Z.db", "n1-20200103T000000Z.db"])
        {
            File.Copy(first, directory[$"backups/{name}"]);
            await File.WriteAllTextAsync(directory[$"backups/clusters/{name}.0.json"], note.Replace(Path.GetFileName(first), name, StringComparison.Ordinal));
        }

        File.Move(first, directory["backups/n1-20200101T000000Z.db"]);
        await File.WriteAllTextAsync(directory["backups/n2-20200101T000000Z.db"], "of another member");
        await cluster.RestartAsync(cluster.Members[0]);
        await Eventually.TrueAsync("a new backup in place of the oldest own one", () => Task.FromResult(
            Directory.GetFiles(directory["backups"], "*.db").Select(Path.GetFileName).Order(StringComparer.Ordinal).ToArray()
                is ["n1-20200101T000000Z.db", "n1-20200103T000000Z.db", not null, "n2-20200101T000000Z.db"]));
    }

    [Fact]
    public async Task A_failed_backup_is_a_finding_and_has_no_other_effect()
    {
        using TestDirectory directory = new();
        Directory.CreateDirectory(directory.Root);
        await File.WriteAllTextAsync(directory["backups"], "a file where the directory should be");
        ServerCluster cluster = await StartAsync(directory, "1h");
        CommandRun found = await Eventually.GetAsync("a finding about backups", async () =>
        {
            // A busy machine can cause other findings first.
            CommandRun run = await RunAsync(cluster.Members[0], "doctor", "--endpoints", cluster.Members[0].Ports.ClientUrl);
            return run.ExitCode == 1 && run.Output.Contains("Scheduled backups have a problem", StringComparison.Ordinal) ? run : null;
        });
        Assert.DoesNotContain("The last successful backup", found.Output, StringComparison.Ordinal);
    }

    private Task<ServerCluster> StartAsync(TestDirectory directory, string schedule)
    {
        Assert.SkipWhen(ServerProgram.TargetIsEtcd, "etcd takes no backups by itself");
        return StartAsync(new ClusterOptions { Size = 1, Flags = [$"--backup-schedule={schedule}", $"--backup-dir={directory["backups"]}", "--backup-keep=2"] });
    }

    private static Task<string> FileAsync(TestDirectory directory) => Eventually.GetAsync("a backup", () => Task.FromResult(
        Directory.Exists(directory["backups"]) && Directory.GetFiles(directory["backups"], "*.db") is [{ } file, ..] ? file : null));

    private static Task<CommandRun> RunAsync(ClusterMember member, params string[] arguments) => CommandRun.OfAsync(member.Program.File, [.. member.Program.FirstArguments, .. arguments]);
}
