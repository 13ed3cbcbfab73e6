using WebEtcd.Node.Startup;
using WebEtcd.Peers;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.Shared.Protos.Tables;
using WebEtcd.Storage;
using WebEtcd.Storage.Checkpoints;
using Kind = WebEtcd.Shared.Protos.Join.JoinStanding.Types.Kind;

namespace WebEtcd.Node.Joining;

/// <summary>The result of a step of an <see cref="Applicant"/>.</summary>
internal abstract record JoinOutcome
{
    /// <summary>Take another step after a pause.</summary>
    public sealed record Wait(JoinReason Reason) : JoinOutcome;

    /// <summary>Start the node.</summary>
    /// <param name="Text">What the process does and why, for an event; null for an ordinary restart.</param>
    public sealed record Start(ClusterStart ClusterStart, string? Text) : JoinOutcome;

    /// <summary>Move the data of this removed member aside, and begin again with an empty directory.</summary>
    public sealed record SetAside(ulong MemberId) : JoinOutcome;

    /// <summary>Start the node on data with a damaged value, because the other members have no quorum without it.</summary>
    public sealed record Resume : JoinOutcome;
}

/// <summary>A process before its node starts.</summary>
internal interface IApplicant
{
    /// <summary>Answers <see cref="PeerMethod.Join"/>. The result must not be modified.</summary>
    JoinStanding Answer(JoinStanding caller);

    Task<JoinOutcome> StepAsync(CancellationToken cancellation);
}

/// <summary>
/// A process before its node starts. By its data directory and the answers of other processes it founds a cluster, joins one, resumes as a
/// member, or waits. One step runs at a time; <see cref="Answer"/> may be called on any thread.
/// </summary>
internal sealed class Applicant : IApplicant
{
    private readonly JoinSettings _settings;
    private readonly JoinNotes _notes;
    private readonly NodeStorage _storage;
    private readonly JoinSurveyor _surveyor;
    private readonly RecentCallers _callers;
    private readonly TimeProvider _time;
    private readonly Random _random;
    private volatile JoinStanding _standing;
    private JoinPlan? _offer;
    private ulong _appliesTo;
    private long _lastPlaceFreeSince;

    // The members of a cluster that has answered. They are asked in every round, so that a cluster is not forgotten when DNS omits it.
    private Uri[] _memberUrls = [];
    private string[] _memberNames = [];

    public Applicant(JoinSettings settings, NodeStorage storage, IJoinNetwork network, TimeProvider time, Random random)
    {
        _settings = settings;
        _storage = storage;
        _notes = new JoinNotes(storage);
        _surveyor = new JoinSurveyor(network, time);
        _callers = new RecentCallers(settings.Token, time);
        _time = time;
        _random = random;
        if (Identity is null && Note.DirectoryId == 0)
        {
            RenewDirectoryId();
        }

        _standing = Describe(JoinReasons.Asking);
    }

    /// <summary>The last obstacle to a founding, which is asked for only when there is no other; see <see cref="PredecessorSearch"/>.</summary>
    public Func<Task<JoinReason?>>? FindPredecessor { get; init; }

    /// <summary>True if the directory belongs to a member. The first step then starts it, unless it was removed.</summary>
    public bool IsMember => _standing.Kind == Kind.Member;

    /// <summary>True while the directory has no data of a cluster. Any thread may read it.</summary>
    public bool IsEmpty => _standing.Kind == Kind.Empty;

    private JoinNote Note => _notes.Current;

    private NodeIdentity? Identity => _storage.Recovered.Identity ?? SeatIdentity;

    private NodeIdentity? SeatIdentity => Note.Seat is { } seat ? new NodeIdentity(seat.ClusterId, Note.MemberId) : null;

    public JoinStanding Answer(JoinStanding caller)
    {
        _callers.Add(caller);
        return _standing;
    }

    public async Task<JoinOutcome> StepAsync(CancellationToken cancellation)
    {
        JoinStanding own = _standing;
        JoinOutcome outcome = own.Kind switch
        {
            Kind.Member => await ResumeAsync(own, cancellation),
            Kind.Removed => Return(own, await ExploreAsync(own, cancellation)),
            _ => await EnterAsync(own, await ExploreAsync(own, cancellation)),
        };
        _standing = Describe(outcome is JoinOutcome.Wait wait ? wait.Reason : own.Reason);
        return outcome;
    }

    private async Task<JoinSurvey> ExploreAsync(JoinStanding own, CancellationToken cancellation)
    {
        Uri[] callerUrls = JoinRows.UrlsOf(_callers.All.Append(own).SelectMany(caller => caller.PeerUrls));
        JoinSurvey survey = await _surveyor.ExploreAsync([.. _settings.JoinUrls, .. _memberUrls, .. callerUrls], own, cancellation);
        if (survey.MembersWith(own.Token) is { Length: > 0 } members)
        {
            _memberUrls = JoinRows.UrlsOf(members.SelectMany(member => member.PeerUrls.Concat(member.Members.SelectMany(row => row.PeerUrls))).Distinct());
            _memberNames = [.. members.SelectMany(member => member.Members.Select(row => row.Name).Append(member.Name)).Distinct()];
        }
        else if (_memberNames.All(name => survey.Answers.Any(answer => answer.Name == name && answer.Kind == Kind.Empty)))
        {
            // All its members have lost their data. Their old addresses may stay silent for ever.
            _memberUrls = [];
        }

        return survey;
    }

    private async Task<JoinOutcome> ResumeAsync(JoinStanding own, CancellationToken cancellation)
    {
        JoinSurvey survey = await _surveyor.AskAsync(_settings.JoinUrls, own, JoinTimes.ResumeCheck, cancellation);
        JoinStanding[] members = [.. survey.Answers.Where(answer => answer.ClusterId == own.ClusterId)];

        // RestartCheck has let a member that was forced out pass only because it has a quorum of its own.
        if (!members.Any(member => member.IsCallerRemoved) || members.Any(member => member.ForcedIds.Contains(own.MemberId)))
        {
            return new JoinOutcome.Start(CreateStart(), null);
        }

        _notes.Update(note => note.IsRemoved = true);
        return new JoinOutcome.Wait(JoinReasons.Asking);
    }

    private JoinOutcome Return(JoinStanding own, JoinSurvey survey)
    {
        if (!own.Reason.Equals(JoinReasons.LastPlace))
        {
            _lastPlaceFreeSince = _time.GetTimestamp();
        }

        TimeSpan lastPlaceFree = _time.GetElapsedTime(_lastPlaceFreeSince);
        return ApplicantRules.FindObstacleToReturn(_settings, own, survey.MembersWith(own.Token), lastPlaceFree) is { } obstacle
            ? new JoinOutcome.Wait(obstacle)
            : new JoinOutcome.SetAside(own.MemberId);
    }

    private async Task<JoinOutcome> EnterAsync(JoinStanding own, JoinSurvey survey)
    {
        _appliesTo = 0;
        JoinStanding[] members = survey.MembersWith(own.Token);
        bool isCopy = Note.Promise is null && survey.Answers.Any(other => other.DirectoryId == own.DirectoryId && other.Name != own.Name);
        if (isCopy || members.Any(member => member.IsCallerRemoved))
        {
            // The directory is a copy of another waiting one, or it was added and removed again before this process noticed.
            RenewDirectoryId();
            return new JoinOutcome.Wait(JoinReasons.Asking);
        }

        if (Note.Promise is { } founded && members.FirstOrDefault(member => member.ClusterId == founded.ClusterId) is { } founder)
        {
            return TakeSeat(founded, own.MemberId, isFounder: true,
                $"{own.Name} bootstraps the cluster with {founder.Name}: all members were empty");
        }

        JoinReason? obstacle = FoundingRules.FindObstacle(_settings, own, survey);
        if (Note.Promise is { } promise && FoundingRules.IsReleased(promise, survey, areAllEmpty: obstacle is null))
        {
            _notes.Update(note => note.Promise = null);
        }

        if (members.Length > 0)
        {
            _offer = null;
            _notes.Update(note => FoundingRules.RememberMembers(note, members));
            return Join(own, members);
        }

        obstacle ??= FoundingRules.FindLoweredSize(_settings, Note);
        if (obstacle is null && _storage.JoinFile.FindRemovedData() is { } folder)
        {
            // The data was set aside to join a running cluster, which the addresses of --join may no longer show.
            obstacle = JoinReasons.HasRemovedData(folder, _settings.DataDirectory);
        }

        if (obstacle is null && FindPredecessor is not null)
        {
            long began = _time.GetTimestamp();
            obstacle = await FindPredecessor();

            // A cluster may have answered meanwhile, so a long search is followed by a new survey.
            obstacle ??= _time.GetElapsedTime(began) > JoinTimes.Call ? JoinReasons.Asking : null;
        }

        return obstacle is null ? NameStuckFounder(Found(own, survey), own, survey) : new JoinOutcome.Wait(obstacle);
    }

    /// <summary>An obstacle that only one founder has, such as a typo in its flags, stops all of them.</summary>
    private static JoinOutcome NameStuckFounder(JoinOutcome outcome, JoinStanding own, JoinSurvey survey) =>
        outcome is JoinOutcome.Wait { Reason.IsProgress: true }
        && survey.Answers.FirstOrDefault(other => other.DirectoryId != own.DirectoryId && JoinReasons.IsOwnObstacle(other.Reason)) is { } stuck
            ? new JoinOutcome.Wait(JoinReasons.ObstacleOf(stuck))
            : outcome;

    private JoinOutcome Join(JoinStanding own, JoinStanding[] members)
    {
        if (Note.Promise is { } promise)
        {
            if (!members.Any(ApplicantRules.IsLeader))
            {
                return new JoinOutcome.Wait(JoinReasons.Promised(promise));
            }

            // Another cluster works. With a new identity this directory is no founder of the promised plan, and can join like any other.
            RenewDirectoryId();
            return new JoinOutcome.Wait(JoinReasons.Asking);
        }

        foreach (JoinStanding member in members)
        {
            if (ApplicantRules.FindSeat(own, member) is { } seat)
            {
                var cluster = new JoinPlan { ClusterId = member.ClusterId, Members = { member.Members } };
                return TakeSeat(cluster, seat.Id, isFounder: false, $"{own.Name} joins the cluster: its data directory was empty");
            }
        }

        (_appliesTo, JoinReason reason) = ApplicantRules.Apply(own, members);
        return new JoinOutcome.Wait(reason);
    }

    private JoinOutcome Found(JoinStanding own, JoinSurvey survey)
    {
        MemberRow[] founders = FoundingRules.FoundersOf(own, survey);
        if (Note.Promise is { } promise)
        {
            return new JoinOutcome.Wait(promise.Members.SequenceEqual(founders) ? JoinReasons.Founding : JoinReasons.Promised(promise));
        }

        if (founders[0].DirectoryId != own.DirectoryId)
        {
            _offer = null;
            JoinPlan? offered = survey.Answers.First(answer => answer.DirectoryId == founders[0].DirectoryId).Offer;
            if (offered is not null && offered.Members.SequenceEqual(founders))
            {
                _notes.Update(note => note.Promise = offered);
            }

            return new JoinOutcome.Wait(JoinReasons.Founding);
        }

        if (_offer is null || !_offer.Members.SequenceEqual(founders))
        {
            _offer = new JoinPlan { ClusterId = NextId(), Members = { founders } };
        }

        return FoundingRules.HaveAllPromised(_offer, survey)
            ? TakeSeat(_offer, own.MemberId, isFounder: true, $"{own.Name} bootstraps the cluster: all members were empty")
            : new JoinOutcome.Wait(JoinReasons.Founding);
    }

    /// <summary>Enters a cluster. From this write on, every start continues as this member.</summary>
    private JoinOutcome.Start TakeSeat(JoinPlan cluster, ulong memberId, bool isFounder, string text)
    {
        _notes.Update(note =>
        {
            note.Promise = null;
            note.Seat = cluster;
            note.MemberId = memberId;
            note.IsFounder = isFounder;
            note.Size = _settings.Size;
        });
        return new JoinOutcome.Start(CreateStart(), text);
    }

    private ClusterStart CreateStart()
    {
        NodeIdentity identity = Identity!;
        if (Recovery.HasLog(_storage.Recovered) || identity != SeatIdentity)
        {
            return new ClusterStart(identity, [], []);
        }

        IReadOnlyList<MemberRow> rows = Note.Seat.Members;
        PeerAddress[] peers = [.. rows.Where(row => row.Id != identity.MemberId).Select(row => new PeerAddress(row.Id, JoinRows.UrlsOf(row.PeerUrls)))];
        return new ClusterStart(identity, Note.IsFounder ? [.. rows.Select(JoinRows.RecordOf)] : [], peers) { DirectoryId = Note.DirectoryId };
    }

    private JoinStanding Describe(JoinReason reason)
    {
        JoinStanding standing;
        if (Identity is { } identity)
        {
            ulong directoryId = _storage.Identities.Own != 0 ? _storage.Identities.Own : Note.DirectoryId;
            standing = _settings.CreateStanding(Note.IsRemoved ? Kind.Removed : Kind.Member, directoryId, identity.ClusterId, identity.MemberId);
        }
        else
        {
            standing = _settings.CreateStanding(Kind.Empty, Note.DirectoryId, 0, ClusterIds.MemberId(Note.DirectoryId));
            standing.Offer = _offer;
            standing.Promise = Note.Promise?.ClusterId ?? 0;
            standing.AppliesTo = _appliesTo;
        }

        standing.Reason = reason;
        return standing;
    }

    private void RenewDirectoryId()
    {
        _offer = null;
        _notes.Update(note =>
        {
            note.DirectoryId = NextId();
            note.Promise = null;
        });
    }

    private ulong NextId() => (ulong)_random.NextInt64(1, long.MaxValue);
}
