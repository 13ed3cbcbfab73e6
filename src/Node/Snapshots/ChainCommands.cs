using System.Security.Cryptography;
using Google.Protobuf;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Shared.Protos.Backups;
using WebEtcd.Storage.Bolt;
using WebEtcd.Storage.DataDirectory;
using WebEtcd.Storage.Disk;

namespace WebEtcd.Node.Snapshots;

/// <summary><c>snapshot list</c> and <c>snapshot restore --at</c>, which read continuous backups.</summary>
internal sealed class ChainCommands(SnapshotOptions options, BackupKey? key, ScratchFiles scratch, TextWriter remarks)
{
    /// <summary>A cluster that still runs may merge the listed pieces.</summary>
    private const int MaxAttempts = 3;

    /// <summary>A place may hold terabytes, and the list is needed in an outage.</summary>
    private static readonly TimeSpan MaxCheckTime = TimeSpan.FromSeconds(20);

    private readonly ChainStore _store = new(BackupPlaces.Open(options.File, options.S3));

    /// <summary>Gets the state and the size of its full backup before a restore writes, and returns the state to write.</summary>
    public Func<RestoredState, long, RestoredState> BeforeWriting { get; init; } = static (state, _) => state;

    /// <inheritdoc cref="StoredBackup.CheckCopy"/>
    public Action<long>? CheckCopy { get; init; }

    public Task<ChainReport> ListAsync(CancellationToken cancellation)
    {
        var planner = new RestorePlanner(_store, key, remarks.WriteLine);
        var check = new ChainCheck(_store, key, MaxCheckTime);
        return check.RunAsync(() => planner.ListAsync(options.Chain, TimeProvider.System.GetUtcNow(), cancellation), cancellation);
    }

    /// <summary>Restores the moment of <c>--at</c>, and returns the message to print.</summary>
    public async Task<string> RestoreAsync(CancellationToken cancellation)
    {
        RestoreMoment moment = options.At ?? throw new InvalidOperationException("The options have no --at.");
        var planner = new RestorePlanner(_store, key, remarks.WriteLine);
        for (int attempt = 1; ; attempt++)
        {
            try
            {
                IReadOnlyList<BackupChain> chains = await planner.ListAsync(options.Chain, TimeProvider.System.GetUtcNow(), cancellation);
                return await RestoreAsync(await planner.PlanAsync(chains, moment, cancellation), moment, cancellation);
            }
            catch (FileNotFoundException) when (attempt < MaxAttempts)
            {
                // The next listing shows the file that has replaced the missing one.
            }
            catch (InvalidProtocolBufferException error)
            {
                throw new IOException($"The continuous backup in {_store.Place.Address} is damaged: {error.Message}", error);
            }
        }
    }

    private static bool HasHash(IDiskFile file, ByteString expected)
    {
        Span<byte> hash = stackalloc byte[SHA256.HashSizeInBytes];
        return BackupHash.IsThere(file) && file.Read(file.Length - hash.Length, hash) == hash.Length && hash.SequenceEqual(expected.Span);
    }

    private async Task<string> RestoreAsync(RestorePlan plan, RestoreMoment moment, CancellationToken cancellation)
    {
        // Refuses a data directory that is not empty before anything large is read.
        using var target = new RestoreDirectory(options.Node!.Storage.DataDir, options.Node.Storage.WalDir);
        PieceHeader header = await _store.ReadHeaderAsync(plan.Base, key, cancellation);
        string address = _store.Place.AddressOf(plan.Base.Backup!);
        await using Stream stored = await _store.Place.OpenAsync(plan.Base.Backup!, cancellation);
        using IDiskFile file = await new StoredBackup(address, key) { CheckCopy = CheckCopy }.OpenAsync(stored, scratch, cancellation);
        if (!HasHash(file, header.BackupSha256))
        {
            throw new IOException($"{address} is not the full backup that the changes continue. Move it away to begin with an older one.");
        }

        if (!options.SkipHashCheck)
        {
            BackupHash.Verify(file);
        }

        using var replay = new ChainReplay(_store, key, plan, new BackupReader(file), scratch);
        string when = moment.TimeMs is null ? "" : $" ({moment})";
        RestoredState state = await replay.ReadAsync($"revision {plan.Revision}{when} of chain {plan.Base.Chain:x16}", cancellation);
        if (!replay.AreTablesExact)
        {
            await remarks.WriteLineAsync(
                "The member that saved this moment had restarted or fallen behind. Keys are exact; "
                + "users and the compacted revision may be those of an earlier moment, and there may be more leases.");
        }

        return await SnapshotRestore.WriteAsync(target, BeforeWriting(state, file.Length), options);
    }
}
