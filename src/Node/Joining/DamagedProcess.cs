using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.Storage;
using WebEtcd.Storage.Checkpoints;
using WebEtcd.Storage.DataDirectory;
using Kind = WebEtcd.Shared.Protos.Join.JoinStanding.Types.Kind;

namespace WebEtcd.Node.Joining;

/// <summary>
/// A process that does not start its node, because the data is damaged. It reports that to the leader, and touches nothing until its member
/// was removed. One step runs at a time; <see cref="Answer"/> may be called on any thread.
/// </summary>
internal sealed class DamagedProcess : IApplicant
{
    private readonly JoinSettings _settings;
    private readonly DamagedDirectory _directory;
    private readonly JoinSurveyor _surveyor;
    private readonly RecentCallers _callers;
    private readonly TimeProvider _time;
    private volatile JoinStanding _standing;
    private long _leaderSeenAt;
    private long _lastPlaceFreeSince;

    private DamagedProcess(JoinSettings settings, JoinStanding standing, DamagedDirectory directory, IJoinNetwork network, TimeProvider time)
    {
        _settings = settings;
        _standing = standing;
        _directory = directory;
        _surveyor = new JoinSurveyor(network, time);
        _callers = new RecentCallers(settings.Token, time);
        _time = time;
        _leaderSeenAt = _lastPlaceFreeSince = time.GetTimestamp();
    }

    /// <summary>Returns null if no other member can replace this one, or the data does not tell which member it is.</summary>
    public static DamagedProcess? Create(JoinSettings settings, DamagedDirectory directory, DamageReport damage, IJoinNetwork network, TimeProvider time)
    {
        JoinNote note = JoinNote.Parser.ParseFrom(directory.JoinNote.Span);
        NodeIdentity? identity = directory.Identity ?? (note.Seat is { } seat ? new NodeIdentity(seat.ClusterId, note.MemberId) : null);
        if (identity is null || !directory.AreNotesKnown || settings.Size == 1 || note.IsCopy || Divergence.ReasonIn(directory.Mark.Span) is not null)
        {
            return null;
        }

        ulong directoryId = directory.Identities.Own != 0 ? directory.Identities.Own : note.DirectoryId;
        JoinStanding standing = settings.CreateStanding(Kind.Damaged, directoryId, identity.ClusterId, identity.MemberId);
        standing.Damage = new DamageReport(damage) { CanSetAside = settings.CanSetDataAside, FreeBytes = directory.FreeBytes };
        standing.Reason = RepairReasons.WithDamage(damage.Text, JoinReasons.Asking);
        return new DamagedProcess(settings, standing, directory, network, time);
    }

    /// <summary>The proven damage that has ended a start; null for any other error.</summary>
    public static DamageReport? FindDamage(Exception? error) =>
        StorageException.FindDamage(error) is { } damage ? new DamageReport { Text = RepairReasons.Shorten(damage.Message) } : null;

    /// <summary>Notes for the next start that damage has stopped the node, if that is the cause of its failure.</summary>
    public static void NoteFailure(NodeStorage storage, Exception failure)
    {
        if (FindDamage(failure) is { } damage)
        {
            // The note that the member has diverged must stay.
            damage.MayRun = true;
            storage.DamageMark.TryWriteFirst(damage.ToByteArray());
        }
    }

    /// <summary>The damage that has stopped the last process; null if there is none.</summary>
    public static DamageReport? ReadMark(NodeStorage storage) =>
        storage.DamageMark.Read() is { Length: > 0 } bytes && DamageReport.Parser.ParseFrom(bytes) is { MayRun: true } damage ? damage : null;

    /// <summary>Lets the node start on data in which a read has found damage. A pass then reports that damage again.</summary>
    public static void DropMark(NodeStorage storage, TimeProvider time)
    {
        if (ReadMark(storage) is not null)
        {
            storage.DamageMark.Clear();
            storage.Verifier.RequestPassSince(time.GetTimestamp());
        }
    }

    public JoinStanding Answer(JoinStanding caller)
    {
        _callers.Add(caller);
        return _standing;
    }

    public async Task<JoinOutcome> StepAsync(CancellationToken cancellation)
    {
        JoinStanding own = _standing;
        Uri[] callerUrls = JoinRows.UrlsOf(_callers.All.SelectMany(caller => caller.PeerUrls));
        JoinSurvey survey = await _surveyor.ExploreAsync([.. _settings.JoinUrls, .. callerUrls], own, cancellation);
        JoinOutcome outcome = Decide(own, [.. survey.MembersWith(own.Token).Where(member => member.ClusterId == own.ClusterId)]);
        if (outcome is not JoinOutcome.Wait wait)
        {
            return outcome;
        }

        if (!wait.Reason.Equals(JoinReasons.LastPlace))
        {
            _lastPlaceFreeSince = _time.GetTimestamp();
        }

        var next = new JoinStanding(own) { Reason = RepairReasons.WithDamage(own.Damage.Text, wait.Reason) };
        next.Damage.FreeBytes = _directory.FreeBytes;
        _standing = next;
        return new JoinOutcome.Wait(next.Reason);
    }

    private JoinOutcome Decide(JoinStanding own, JoinStanding[] members)
    {
        if (members.Any(member => member.ForcedIds.Contains(own.MemberId)))
        {
            return new JoinOutcome.Wait(RepairReasons.ForcedOut(_settings.DataDirectory));
        }

        if (members.FirstOrDefault(ApplicantRules.IsLeader) is not { } leader)
        {
            // Its log is sound, and reads verify checksums. Staying away would turn one bad value on two members into a lost quorum.
            bool isNeeded = own.Damage.MayRun && !members.Any(member => member.IsCallerRemoved) && _time.GetElapsedTime(_leaderSeenAt) >= JoinTimes.NoLeader;
            return isNeeded ? new JoinOutcome.Resume() : new JoinOutcome.Wait(RepairReasons.NoLeader);
        }

        _leaderSeenAt = _time.GetTimestamp();
        if (leader.IsCallerRemoved)
        {
            return ApplicantRules.FindObstacleToReturn(_settings, own, members, _time.GetElapsedTime(_lastPlaceFreeSince)) is { } obstacle
                ? new JoinOutcome.Wait(obstacle)
                : new JoinOutcome.SetAside(own.MemberId);
        }

        if (members.FirstOrDefault(member => member.MemberId == own.MemberId) is { } original)
        {
            return new JoinOutcome.Wait(JoinReasons.NameInUse(original.Name, original.PeerUrls));
        }

        if (leader.Members.FirstOrDefault(row => row.Id == own.MemberId && !RepairRules.HasDataOf(own, JoinRows.RecordOf(row))) is { } other)
        {
            return new JoinOutcome.Wait(RepairReasons.OtherMember(other.Name, _settings.DataDirectory));
        }

        JoinReason? verdict = leader.Cases.FirstOrDefault(known => known.MemberId == own.MemberId)?.Reason;
        return new JoinOutcome.Wait(verdict ?? RepairReasons.Reporting);
    }
}
