using System.Diagnostics;
using System.Globalization;
using Microsoft.Extensions.DependencyInjection;
using WebEtcd.Node.Backups.Jobs;
using WebEtcd.Node.Hosting;
using WebEtcd.Node.Restores;
using WebEtcd.Node.Tests.Security;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Shared.Services;
using WebEtcd.StateMachine;
using WebEtcd.Testing;

namespace WebEtcd.Node.Tests.Backups;

/// <summary>A member with a continuous backup whose steps the test takes, and with a wall clock that the test moves.</summary>
internal sealed class BackedUpNode(AuthNode node, string directory, ShiftedTime time) : IAsyncDisposable
{
    private readonly FullBackupService _fullBackups = new(node.Get<BackupJobs>());

    public AuthNode Node => node;

    public BackupJobs Jobs { get; } = node.Get<BackupJobs>();

    public ContinuousBackup Backup => Jobs.Continuous!;

    public ScheduledBackups FullBackups => Jobs.Full;

    public Finding[] Findings => [.. Jobs.FindProblems()];

    public EtcdStateMachine Machine => node.Runtime.State.Machine;

    public string Directory => directory;

    private static CancellationToken Cancellation => TestContext.Current.CancellationToken;

    /// <summary>Returns when the chain has a base.</summary>
    public static async Task<BackedUpNode> StartAsync(string directory, ShiftedTime time, params string[] flags)
    {
        AuthNode node = await AuthNode.StartAsync(directory, ["--backup-continuous", .. flags], services => services.AddSingleton<TimeProvider>(time));
        var started = new BackedUpNode(node, directory, time);
        await started._fullBackups.StartAsync(Cancellation);
        await started.SettleAsync();
        return started;
    }

    /// <summary>Leaves a cluster without keys that starts beside any backups, because it has granted a lease elsewhere.</summary>
    public static async Task FoundElsewhereAsync(string directory)
    {
        AuthNode node = await AuthNode.StartAsync(directory, []);
        await node.Get<ILeaseService>().GrantAsync(new LeaseGrantRequest { TTL = 3600 }, CallContext.None);
        await node.StopAsync();
    }

    /// <summary>All that a restore must bring back.</summary>
    public static string Describe(EtcdStateMachine machine)
    {
        StateTables tables = StateTables.Parser.ParseFrom(machine.DescribeTables());
        HashKVResponse hash = machine.HashKv(0, Cancellation);
        var all = new RangeRequest { Key = AuthNode.Bytes("\0"), RangeEnd = AuthNode.Bytes("\0") };
        IEnumerable<string> keys = machine.Range(all).Kvs.Select(
            key => $"{key.Key.ToStringUtf8()} {machine.Leases.LeaseOf(key.Key)} {machine.Browser.OriginOf(key.ModRevision)}");
        return $"{hash}\n{tables.Leases}\n{tables.Auth}\n{tables.Limits}\n{string.Join('\n', keys)}";
    }

    public static async Task<string> RunAsync(int expectedCode, params string[] arguments)
    {
        await using StringWriter text = new();
        int code = await SnapshotCommand.RunAsync(arguments, text, text);
        Assert.True(code == expectedCode, $"exit code {code}: {text}");
        return text.ToString();
    }

    public async Task StepAsync()
    {
        await Backup.StepAsync(isForced: true, Cancellation);
        await Jobs.Writer!.Cleanup;
    }

    /// <summary>Takes steps until all changes can be restored. Each stage, such as the full backup, has a deadline of its own.</summary>
    public async Task SettleAsync()
    {
        var inStage = Stopwatch.StartNew();
        (bool AwaitsFullBackup, bool HasUnsaved, long UncheckedFiles) stage = default;
        while (true)
        {
            await Patience.UntilAsync(() => !FullBackups.IsBusy);
            await StepAsync();
            ContinuousBackupState state = Backup.State;
            Assert.Null(state.Problem);
            (bool, bool, long) reached = (state.AwaitsFullBackup, state.UnsavedTime != TimeSpan.Zero, state.UncheckedFiles);
            if (reached == default)
            {
                return;
            }

            if (reached != stage)
            {
                stage = reached;
                inStage.Restart();
            }

            Assert.True(inStage.Elapsed < Patience.Long, $"the backup stays at {Jobs.State}");
            await Task.Delay(10, Cancellation);
        }
    }

    public async Task TakeFullBackupAsync()
    {
        time.Shift(TimeSpan.FromSeconds(2));
        FullBackups.RequestBackup();
        await SettleAsync();

        // An old backup may have waited for the new base, and its pieces wait for the next listing.
        await SettleAsync();
    }

    public async Task<long> PutAsync(string key, int bytes = 10, long lease = 0)
    {
        var put = new PutRequest { Key = AuthNode.Bytes(key), Value = AuthNode.Bytes(new string('v', bytes)), Lease = lease };
        return (await node.Keys.PutAsync(put, CallContext.None)).Header.Revision;
    }

    public async Task CompactAsync(long revision) =>
        await node.Keys.CompactAsync(new CompactionRequest { Revision = revision, Physical = true }, CallContext.None);

    /// <summary>Returns the present state, and a time between it and the next change.</summary>
    public async Task<(string At, string State)> MarkAsync()
    {
        await node.Runtime.Consensus.Reads.WaitAsync(Cancellation);
        time.Shift(TimeSpan.FromSeconds(1));
        string at = time.GetUtcNow().ToString("O", CultureInfo.InvariantCulture);
        time.Shift(TimeSpan.FromSeconds(1));
        return (at, Describe(Machine));
    }

    /// <summary>Stops the member without saving its last changes, and keeps its data.</summary>
    public async Task StopAsync()
    {
        await _fullBackups.StopAsync(Cancellation);
        _fullBackups.Dispose();
        await node.StopAsync();
    }

    public async ValueTask DisposeAsync() => await StopAsync();
}

/// <summary>The system's clocks, of which the wall clock begins a week ago and can be set.</summary>
internal sealed class ShiftedTime : TimeProvider
{
    private long _shiftTicks = -TimeSpan.FromDays(7).Ticks;
    private long _passedSeconds;

    public override long GetTimestamp() => base.GetTimestamp() + (Interlocked.Read(ref _passedSeconds) * TimestampFrequency);

    public override DateTimeOffset GetUtcNow() => base.GetUtcNow().AddTicks(Interlocked.Read(ref _shiftTicks));

    public void Shift(TimeSpan by) => Interlocked.Add(ref _shiftTicks, by.Ticks);

    /// <summary>Moves the monotonic clock too.</summary>
    public void Pass(TimeSpan time)
    {
        Shift(time);
        Interlocked.Add(ref _passedSeconds, (long)time.TotalSeconds);
    }
}
