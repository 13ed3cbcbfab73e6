using System.Globalization;
using WebEtcd.Bench.Cli;
using WebEtcd.Bench.Loads;
using WebEtcd.Bench.Measuring;

namespace WebEtcd.Bench.Compare;

/// <summary>Measures puts with and without a continuous backup into a shared directory, in turns, each time on a new cluster.</summary>
internal sealed record ContinuousBackupCommand(ServerCommand WebEtcd, string Directory, string BackupDirectory, int Members, int Rounds, double Seconds)
{
    private const int Connections = 16;
    private const int Keys = 10_000;
    private static readonly int[] ClientCounts = [16, 256];

    /// <summary>Long enough for the first full backup.</summary>
    private static readonly TimeSpan SettlingTime = TimeSpan.FromSeconds(3);

    public static ContinuousBackupCommand Parse(Flags flags)
    {
        string directory = flags.Text("directory") ?? Path.GetTempPath();
        return new ContinuousBackupCommand(
            CompareOptions.WebEtcdOf(flags),
            directory,
            flags.Text("backup-directory") ?? directory,
            flags.Number("members", 1, 1, 7),
            flags.Number("rounds", 3, 1, 100),
            flags.Quantity("seconds", 8));
    }

    /// <summary>Returns exit code 1 if a put failed.</summary>
    public async Task<int> RunAsync()
    {
        long errors = 0;
        foreach (int clients in ClientCounts)
        {
            List<(LoadReport Without, LoadReport With)> rounds = [];
            for (int round = 0; round < Rounds; round++)
            {
                bool beginsWithBackup = round % 2 == 1;
                LoadReport first = await MeasureAsync(clients, beginsWithBackup);
                LoadReport second = await MeasureAsync(clients, !beginsWithBackup);
                rounds.Add(beginsWithBackup ? (second, first) : (first, second));
                errors += first.Errors + second.Errors;
            }

            double without = Spread.MedianOf(rounds.Select(round => round.Without.PerSecond));
            double with = Spread.MedianOf(rounds.Select(round => round.With.PerSecond));
            double ratio = Spread.MedianOf(rounds.Select(round => round.With.PerSecond / round.Without.PerSecond));
            Console.WriteLine(string.Create(
                CultureInfo.InvariantCulture, $"put, {clients} clients: {without:N0}/s without, {with:N0}/s with the backup, {ratio:F2}x"));
        }

        return errors == 0 ? 0 : 1;
    }

    private async Task<LoadReport> MeasureAsync(int clients, bool hasBackup)
    {
        using var data = new ScratchDirectory(Directory);
        using var backups = new ScratchDirectory(BackupDirectory);
        ServerCommand command = hasBackup ? WebEtcd with { Flags = [("backup-continuous", "true"), ("backup-dir", backups.Data)] } : WebEtcd;
        using ServerGroup servers = await ServerGroup.StartAsync(command, data.Data, Members);
        await Task.Delay(SettlingTime);
        var load = new LoadOptions { Load = LoadKind.Put, Server = servers.Endpoint, Keys = Keys, Clients = clients, Connections = Connections };
        return await Load.RunAsync(load with { Seconds = Seconds });
    }
}
