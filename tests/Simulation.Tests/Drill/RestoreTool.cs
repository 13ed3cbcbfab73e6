using System.Globalization;
using WebEtcd.Node.Backups;
using WebEtcd.Node.Backups.Chains;
using WebEtcd.Node.Backups.Owners;
using WebEtcd.Node.Restores;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Protos;
using WebEtcd.Simulation.Tests.Joining;
using WebEtcd.Simulation.Tests.World;
using WebEtcd.Storage;
using WebEtcd.Storage.Disk;
using WebEtcd.Testing.Disk;

namespace WebEtcd.Simulation.Tests.Drill;

/// <summary>The arguments of a restore.</summary>
/// <param name="File">A full backup; null for the continuous backup.</param>
internal sealed record RestoreCall(RestoreRequest Request, string? File = null)
{
    public static RestoreCall Latest { get; } = new(new RestoreRequest(new RestoreMoment()));

    public string? KeyFile { get; init; }

    /// <summary>Those that describe the member; null for the right ones in a cluster of all pods.</summary>
    public string[]? MemberFlags { get; init; }

    /// <summary>Reads the arguments that the product prints for a backup.</summary>
    public static RestoreCall Parse(string arguments) => arguments.Split(' ') switch
    {
        [var file] => new(new RestoreRequest(), file[(file.LastIndexOf('/') + 1)..]),
        [_, "--chain", var chain, "--at", var at] => new(new RestoreRequest(RestoreMoment.Parse(at, DateTimeOffset.UnixEpoch, TimeZoneInfo.Utc), chain)),
        [.. var source, "--bump-revision", var bump] when Parse(string.Join(' ', source)) is var call =>
            call with { Request = call.Request with { Bump = long.Parse(bump, CultureInfo.InvariantCulture) } },
        [.. var source, "--key-file", var keyFile] => Parse(string.Join(' ', source)) with { KeyFile = keyFile },
        _ => throw new InvalidOperationException($"unknown arguments of a restore: {arguments}"),
    };

    public override string ToString() => $"{File} at {Request.At?.Argument} of chain '{Request.Chain}', bump {Request.Bump}";
}

/// <param name="ForOthers">The command that the restore prints for the other members.</param>
internal sealed record RestoredVolume(Volume Volume, HashSet<string> Keys, RestoreCall ForOthers, long SourceRevision, long StartRevision)
{
    /// <summary>Whether the restore has remarked on a full backup that is newer than the restored state.</summary>
    public bool NamesNewerBackup { get; init; }
}

/// <summary>Runs the product's restore on the bucket, for the operator and for the checks.</summary>
internal sealed class RestoreTool(DrillWorld world)
{
    private readonly WorldClock _time = new(world);
    private readonly List<string> _remarks = [];

    private SimulatedPlace Place => new(world.Bucket, _time, travel: null);

    /// <summary>Whether <see cref="FindBest"/> also tries the end of each piece, as it must where files are damaged.</summary>
    public bool TriesEveryPiece { get; set; }

    /// <summary>The message of the last restore; empty if it was not refused.</summary>
    public string LastRefusal { get; private set; } = "";

    public PlaceListing List() => PlaceListing.ReadAsync(Place, _time.GetUtcNow(), CancellationToken.None).GetAwaiter().GetResult();

    /// <summary>Runs 'snapshot list --check all'.</summary>
    public ChainReport CheckAll(string chain) =>
        new ChainCheck(new ChainStore(Place), key: null, Timeout.InfiniteTimeSpan) { Chain = chain }
            .RunAsync(() => Task.FromResult(List()), CancellationToken.None).GetAwaiter().GetResult();

    /// <summary>The commands that a refusal of 'latest' prints.</summary>
    public RestoreCall[] ReadChoices() => ReadKeys(RestoreCall.Latest) is null
        ? [.. LastRefusal.Split("\n  --chain ").Skip(1).Select(flags => RestoreCall.Parse($"place --chain {flags}"))]
        : [];

    /// <summary>The file that a restore of the folder takes without --at; null if it asks, or finds none.</summary>
    public RestoreCall? ChooseFromFolder()
    {
        PlaceListing place = List();
        return place.Backups.MaxBy(name => BackupName.TimeOf(name)) is { } newest && FolderRules.Judge(place, newest).Outcome == FolderOutcome.Newest
            ? new RestoreCall(new RestoreRequest(), newest)
            : null;
    }

    /// <summary>Returns null if the restore is refused.</summary>
    public RestoredVolume? Restore(Pod pod, RestoreCall call)
    {
        var disk = new SimulatedDisk();
        HashSet<string> keys = [];
        KeyValue[] pairs = [];
        RestoreResult? result = Run(pod, call, disk, state =>
        {
            pairs = [.. state.History.Select(record => record.KeyValue)];
            keys.UnionWith(pairs.Select(pair => pair.Key.ToStringUtf8()));
            return state;
        });
        world.Trace.Add(result is null ? "cannot restore" : "restores", pod.Host.Id, (ulong)keys.Count, text: call.ToString());
        if (result is null)
        {
            return null;
        }

        world.States?.AddStart(pairs, result.Record.StartRevision);
        var volume = new Volume(pod) { Disk = disk.Restart(0, CrashStyle.LoseAll), ClusterId = result.Record.ClusterId };
        RestoreCall forOthers = call with { Request = result.ForOthers, File = result.ForOthers.At is null ? result.Record.SourceBackup : null };
        return new RestoredVolume(volume, keys, forOthers, result.Record.SourceRevision, result.Record.StartRevision)
        {
            NamesNewerBackup = _remarks.Exists(remark => remark.Contains("To restore that file instead", StringComparison.Ordinal)),
        };
    }

    /// <summary>Tries every chain, or every full backup, and returns the one that has most of these keys. It stops at one that has all.</summary>
    public (RestoreCall? Call, HashSet<string> Keys) FindBest(IReadOnlyCollection<string> wanted)
    {
        (RestoreCall? Call, HashSet<string> Keys) best = (null, []);
        string?[] keyFiles = world.Bucket.HasEncryptedFiles ? [Bucket.RightKeyFile, null] : [null];
        foreach (RestoreCall call in keyFiles.SelectMany(keyFile => ListChoices().Select(choice => choice with { KeyFile = keyFile })))
        {
            if (ReadKeys(call) is { } keys && (best.Call is null || wanted.Count(keys.Contains) > wanted.Count(best.Keys.Contains)))
            {
                best = (call, keys);
                if (wanted.All(keys.Contains))
                {
                    break;
                }
            }
        }

        return best;
    }

    /// <summary>Returns null if the restore is refused.</summary>
    public HashSet<string>? ReadKeys(RestoreCall call)
    {
        HashSet<string>? keys = null;
        try
        {
            Run(world.Pods[0], call, new SimulatedDisk(), state =>
            {
                keys = [.. state.History.Select(record => record.KeyValue.Key.ToStringUtf8())];
                throw new OperationCanceledException();
            });
        }
        catch (OperationCanceledException)
        {
            // The keys are read, and no data directory is needed.
        }

        return keys;
    }

    /// <summary>The backups that 'webetcd doctor' compares.</summary>
    public CopyListing ReadCopies(IReadOnlyList<long> revisions, string? keyFile = null, bool checksFiles = true)
    {
        string flags = keyFile is null ? "" : $" --key-file {keyFile}";
        var deadline = new CancellationToken(canceled: !checksFiles);
        return SavedCopies.ReadAsync(Place, Bucket.KeyIn(keyFile), flags, revisions, deadline, CancellationToken.None).GetAwaiter().GetResult();
    }

    /// <summary>What 'snapshot list' offers: the end of each chain, and the full backups.</summary>
    private IEnumerable<RestoreCall> ListChoices()
    {
        PlaceListing listing = List();
        foreach (BackupChain chain in listing.Chains)
        {
            yield return new RestoreCall(new RestoreRequest(new RestoreMoment(), chain.Name));
            IEnumerable<RestoreCall> earlier = chain.Files.Select(file => file.To).OrderByDescending(end => end.Index)
                .Select(end => new RestoreCall(new RestoreRequest(new RestoreMoment(end.Revision) { Index = end.Index }, chain.Name)));
            if (TriesEveryPiece && earlier.FirstOrDefault(call => ReadKeys(call) is not null) is { } last)
            {
                yield return last;
            }
        }

        foreach (string name in listing.Backups.OrderByDescending(name => BackupName.TimeOf(name)))
        {
            yield return new RestoreCall(new RestoreRequest(), name);
        }
    }

    private RestoreResult? Run(Pod pod, RestoreCall call, SimulatedDisk disk, Func<RestoredState, RestoredState> beforeWriting)
    {
        IEnumerable<Pod> founders = pod == world.TestCopy ? [pod] : world.Production;
        _remarks.Clear();
        LastRefusal = "";
        var target = new RestoreTarget(NodeSizes.Parse(call.MemberFlags ?? world.ClusterFlagsOf(pod, founders)), disk, NodeSizes.Of(world.Settings));
        var restorer = new Restorer(Place, Bucket.KeyIn(call.KeyFile), SimulatedBackupMember.CreateScratch(), _time, _remarks.Add)
        {
            Rules = world.Plant.RestoreRules,
            BeforeWriting = (state, _) =>
            {
                state = state with { History = [.. state.History] };
                world.States?.Check(state.History.Select(record => record.KeyValue), state.Tables.CurrentRevision, call);
                return beforeWriting(state);
            },
        };
        try
        {
            return RunAsync(restorer, call, target).GetAwaiter().GetResult();
        }
        catch (Exception refusal) when (refusal is IOException or StorageException)
        {
            world.Trace.Add("is refused a restore", pod.Host.Id, text: refusal.Message);
            LastRefusal = refusal.Message;
            return null;
        }
    }

    private async Task<RestoreResult> RunAsync(Restorer restorer, RestoreCall call, RestoreTarget target)
    {
        if (call.File is not { } name)
        {
            return await restorer.RestoreAsync(call.Request, target, CancellationToken.None);
        }

        await using Stream stored = await Place.OpenAsync(name, CancellationToken.None);
        var backup = new StoredBackup(name, Bucket.KeyIn(call.KeyFile));
        using IDiskFile file = await backup.OpenAsync(stored, SimulatedBackupMember.CreateScratch(), CancellationToken.None);
        return await restorer.RestoreAsync(name, file, call.Request, target, CancellationToken.None);
    }

    private sealed class WorldClock(DrillWorld world) : TimeProvider
    {
        public override DateTimeOffset GetUtcNow() => world.Pods[0].Host.Time.GetUtcNow();
    }
}
