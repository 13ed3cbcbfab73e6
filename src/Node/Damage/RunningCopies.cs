using WebEtcd.Node.Backups.Jobs;
using WebEtcd.Node.Backups.Verdicts;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Options;
using WebEtcd.Node.Services;
using WebEtcd.Node.Startup;
using WebEtcd.Peers;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Protos;
using WebEtcd.Shared.Values;
using WebEtcd.StateMachine;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage.Checkpoints;

namespace WebEtcd.Node.Damage;

/// <summary>The copies that a running member can reach: its own, and its backups. It needs no quorum. Thread-safe.</summary>
internal sealed class RunningCopies(
    NodeOptions options,
    NodeStorage storage,
    Divergence divergence,
    EtcdStateMachine machine,
    ConsensusState consensus,
    ResponseHeaders headers,
    IPeerTransport peers,
    MemberDirectories directories,
    ReadIndexCoordinator reads,
    MonotonicClock clock,
    BackupJobs backups)
{
    private readonly QuorumProof _quorum = new(consensus, reads, clock);
    private readonly byte[] _restoreRecord = storage.RestoreFile.Read();

    /// <param name="revisions">The revisions whose times are wanted.</param>
    public async Task<CopyListing> ListAsync(bool readsBackups, IReadOnlyList<long> revisions, CancellationToken cancellation)
    {
        CopyListing saved = readsBackups && options.Backups.Directory.Length > 0 ? await ReadBackupsAsync(revisions, cancellation) : new([], []);
        DataCopy own = Describe(await _quorum.ConfirmAsync(cancellation), revisions);
        return saved with { Copies = [own, .. saved.Copies] };
    }

    /// <param name="isConfirmed">Whether a quorum has just confirmed the leader.</param>
    public DataCopy Describe(bool isConfirmed, IReadOnlyList<long> revisions)
    {
        string directory = Path.GetFullPath(options.Storage.DataDir);
        string? logDirectory = options.Storage.WalDir is { } log ? Path.GetFullPath(log) : null;
        HashSet<ulong> answering =
        [
            headers.MemberId,
            .. peers.Links.Where(link => link.IsConnected || link.Failure?.Outcome == DialOutcome.Rejected).Select(link => link.MemberId),
        ];
        HashSet<ulong> refusing = [.. peers.Links.Where(link => link.Refusal is not null).Select(link => link.MemberId)];
        IEnumerable<KnownMember> members = MemberFlags.ListOf(machine.Membership).Select(member => member with
        {
            Answers = answering.Contains(member.Id),
            HasOtherData = refusing.Contains(member.Id) || directories.HasOtherFounding(member.Id),
        });
        ulong leaderId = divergence.IsDeclared ? 0 : consensus.LeaderId;
        var state = new MemberState(headers.ClusterId, headers.MemberId, [.. members])
        {
            LeaderId = isConfirmed ? leaderId : 0,
            UnconfirmedLeaderId = isConfirmed ? 0 : leaderId,
            HasStopped = divergence.IsDeclared,
            Alarms = [.. machine.Alarms.Get(AlarmType.Corrupt).Select(alarm => alarm.MemberID).Where(id => id != Fence.MemberId)],
            Joins = options.Join.IsOn,
            HasForceFlag = options.Cluster.ForceNewCluster,
            IsRemoved = machine.Membership.IsRemoved(headers.MemberId),
            UnsyncedEntries = consensus.UnsyncedEntries,
            Damage = storage.Verifier.Damage?.Message,
            LogDirectory = logDirectory ?? "",
            AdvertisedPeerUrls = MemberFlags.GivenPeerUrls(options),
            RestoredFrom = RestoreRecords.SourceOf(_restoreRecord, consensus.Status?.LastTerm),
        };
        return new DataCopy(CopyKind.Member, options.Member.Name, MemberCopy.Summarize(machine, consensus), machine.AppliedIndex)
        {
            Times = MemberCopy.TimesOf(machine, revisions),
            IsServing = state is { LeaderId: not 0, Alarms.Count: 0 },
            State = state,
            StoreDiffers = Divergence.IsStoreReason(divergence.Reason),
            DataDirectory = directory,
            RestoreArguments = MemberFlags.ForRestore(machine.Membership, headers.MemberId, directory, logDirectory),
        };
    }

    private async Task<CopyListing> ReadBackupsAsync(IReadOnlyList<long> revisions, CancellationToken cancellation)
    {
        using var checkTime = new CancellationTokenSource(FileCheck.UsualTime, clock.Time);
        try
        {
            CopyListing saved = await backups.ReadCopiesAsync(revisions, checkTime.Token, cancellation);

            // Each member may have a directory of its own, under the same path.
            return saved with { Faults = [.. saved.Faults.Select(fault => fault with { Text = $"{options.Member.Name}: {fault.Text}" })] };
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException)
        {
            return CopyListing.OfUnusablePlace($"The backups of {options.Member.Name} could not be read: {error.Message}");
        }
    }
}

internal static class MemberFlags
{
    public static KnownMember[] ListOf(MembershipStore membership) =>
    [
        .. membership.Members
            .Select(member => new KnownMember(member.Id, member.NameOrId(), member.PeerUrls)
            {
                ClientUrls = member.ClientUrls,
                IsLearner = member.IsLearner,
                DirectoryId = member.DirectoryId,
            })
            .OrderBy(member => member.Name, StringComparer.Ordinal),
    ];

    /// <summary>Empty without the flag. Its default is localhost, or an entry of --initial-cluster, which need not be kept up to date.</summary>
    public static IReadOnlyList<string> GivenPeerUrls(NodeOptions options)
    {
        // An empty value has an origin, and also stands for the default.
        Flag flag = ServerFlags.Flags.First(flag => flag.Name == "initial-advertise-peer-urls");
        EffectiveOption option = options.Effective().First(option => option.Name == flag.Name);
        return option.Origin == OptionOrigin.Default || option.Value == flag.Default ? [] : UrlText.Of(options.Member.InitialAdvertisePeerUrls);
    }

    /// <summary>The flags with which <c>snapshot restore</c> makes this member again, in a cluster of the same voters. Empty for a non-member.</summary>
    public static string ForRestore(MembershipStore membership, ulong memberId, string dataDirectory, string? logDirectory)
    {
        if (membership.Find(memberId) is not { IsStarted: true } own)
        {
            return "";
        }

        IEnumerable<string> founders = membership.Members
            .Where(member => member.Id == memberId || member is { IsStarted: true, IsLearner: false })
            .OrderBy(member => member.Name, StringComparer.Ordinal)
            .SelectMany(member => member.PeerUrls.Select(url => $"{member.Name}={url}"));
        string[] log = logDirectory is null ? [] : ["--wal-dir", logDirectory];
        return CommandText.Of(
        [
            "--data-dir", dataDirectory,
            .. log,
            "--name", own.Name,
            "--initial-advertise-peer-urls", string.Join(',', own.PeerUrls),
            "--initial-cluster", string.Join(',', founders),
        ]);
    }
}
