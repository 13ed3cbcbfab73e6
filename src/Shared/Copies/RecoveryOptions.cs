using WebEtcd.Shared.Findings;

namespace WebEtcd.Shared.Copies;

/// <summary>Finds the smallest <see cref="Remedy"/> after which the cluster has the history of one copy, and its steps.</summary>
internal sealed class RecoveryOptions
{
    private readonly RecoveryFacts _facts;
    private readonly DataCopy _kept;
    private readonly Place[] _places;

    public RecoveryOptions(RecoveryFacts facts, DataCopy kept)
    {
        _facts = facts;
        _kept = kept;

        // A directory beside a running member of the same name is an old copy, which no process uses.
        DataCopy[] running = [.. facts.Copies.Where(copy => copy.Kind == CopyKind.Member)];
        IEnumerable<DataCopy> directories = facts.Copies
            .Where(copy => copy is { Kind: CopyKind.Directory, KeptFolder: null })
            .Where(copy => IsKept(copy) || !(MisplacedData.HasNoPlace(copy) || running.Any(member => member.Name == copy.Name)))
            .OrderByDescending(IsKept)
            .DistinctBy(copy => copy.Name);
        IEnumerable<Place> absent = facts.Absent.Select(member => new Place(member.Member, Copy: null, member.Absence));
        _places = [.. running.Concat(directories).Select(PlaceOf).Concat(absent)
            .OrderBy(place => place.Member.Name, StringComparer.Ordinal)];
    }

    private int Quorum => (_kept.State.Members.Count(member => !member.IsLearner) / 2) + 1;

    private bool? Joins => _facts.Copies.Prepend(_kept).Select(copy => copy.State.Joins).FirstOrDefault(joins => joins is not null);

    public RecoveryOption Make() => _kept switch
    {
        { Kind: CopyKind.Backup } => Restore(),
        { State.IsRemoved: true } => Rescue(),
        { KeptFolder: not null } => Force(),
        _ => KeepLeader() ?? Resume() ?? FinishRestore() ?? Force(),
    };

    private static KnownMember[] MembersOf(IEnumerable<Place> places) => [.. places.Select(place => place.Member)];

    private static bool IsLearnerFor(DataCopy? copy, Place place) =>
        copy?.State.Members.Any(row => row.IsLearner && row.Name == place.Member.Name) == true;

    private Place PlaceOf(DataCopy copy)
    {
        MemberState state = copy.State;
        KnownMember? listed = state.IsRemoved ? MemberNames.FindRow(copy, _facts.Copies) : null;
        KnownMember member = state.Own ?? listed ?? new KnownMember(state.MemberId, copy.Name, []);
        member = member with { Name = copy.Name, DataDirectory = copy.DataDirectory, LogDirectory = state.LogDirectory };

        // Members that were each restored alone all have the same recorded URL.
        bool hasUrlOfKept = copy.Kind == CopyKind.Member && copy.Name != _kept.Name
            && _kept.State.Members is [{ } sole] && sole.Id == state.MemberId;
        return new Place(state.HasNewPeerUrls || hasUrlOfKept ? member with { PeerUrls = state.AdvertisedPeerUrls } : member, copy, Absence: null);
    }

    private RecoveryStep SetAside(Place place)
    {
        if (place.Copy is not null)
        {
            return RecoverySteps.SetAside(place.Member, takenPaths: [.. _facts.KeptFolders.Select(folder => folder.Path)]);
        }

        RecoveryStep byHand = RecoverySteps.SetAsideByHand(place.Member.Name);
        return MisplacedData.HasNoPlace(_kept) && _kept.KeptFolder is null
            ? byHand with { Text = $"{byHand.Text}. Skip this step if that directory has the data of {_kept.Name} that you want to keep" }
            : byHand;
    }

    /// <summary>A process that has only waited has a folder 'member' too, which is in the way of a folder that is put back.</summary>
    private IEnumerable<RecoveryStep> SetAside(IEnumerable<Place> places) =>
        places.Where(place => place.Absence != Absence.Empty || place.Member.Name == _kept.Name).Select(SetAside);

    /// <summary>Returns null unless the members with this history have a leader and are a quorum.</summary>
    private RecoveryOption? KeepLeader()
    {
        if (!RecoveryRules.IsLed(_kept, _facts))
        {
            return null;
        }

        IReadOnlyList<ulong> alarms = _kept.State.Alarms;
        bool IsAlarmedAndUnread(Place place) =>
            place.Absence is Absence.Silent or Absence.Unread && RowOf(place) is { } row && _kept.State.Alarms.Contains(row.Id);

        Place[] differing = [.. _places.Where(place => place.Copy is { } copy ? !CanStay(copy) : IsAlarmedAndUnread(place))];
        if (differing.Length == 0)
        {
            return alarms.Count == 0
                ? new RecoveryOption(_kept, Remedy.None, [])
                : new RecoveryOption(_kept, Remedy.Disarm, [RecoverySteps.Disarm(EtcdctlFor([PlaceOf(_kept)]))]);
        }

        // No member can be added while a voter is away, so those that are lost leave too.
        Place[] leaving =
            [.. _places.Where(place => differing.Contains(place) || (place.Absence == Absence.Silent && RowOf(place) is not null))];
        Place[] staying = [.. _places.Except(leaving).Where(place => place.Copy is not null)];
        if (staying.Count(place => place.Copy!.Kind == CopyKind.Member && IsVoter(place)) < Quorum)
        {
            return null;
        }

        string[] etcdctl = EtcdctlFor(staying);
        Place[] stopped = [.. staying.Where(place => place.Copy!.Kind == CopyKind.Directory)];
        string NameInCluster(Place place) => RowOf(place)?.Name ?? place.Member.Name;
        Place[] replaced = [.. leaving.ExceptBy(staying.Select(NameInCluster), NameInCluster)];

        // A member that has stopped raises the alarm at any moment until it is gone.
        bool mayHaveAlarm = alarms.Count > 0 || differing.Any(place => place.Copy?.State.HasStopped == true);
        RecoveryStep[] steps =
        [
            RecoverySteps.Stop(MembersOf(leaving)),
            .. SetAside(leaving),
            .. stopped.Length > 0 ? [RecoverySteps.Start(MembersOf(stopped))] : Array.Empty<RecoveryStep>(),
            .. replaced.Where(place => RowOf(place) is not null)
                .Select(place => RecoverySteps.Remove(place.Member with { Id = RowOf(place)!.Id }, etcdctl)),
            .. mayHaveAlarm ? [RecoverySteps.Disarm(etcdctl)] : Array.Empty<RecoveryStep>(),
            .. _kept.State.Members.Count == 1 && replaced.Length > 0 ? UpdatePeerUrls(PlaceOf(_kept).Member, etcdctl) : [],
            .. RecoverySteps.Return(MembersOf(replaced), Joins, etcdctl),
        ];
        return new RecoveryOption(_kept, Remedy.Replace, steps);
    }

    /// <summary>
    /// Returns null unless the members can form a quorum, and no leader that they may elect lacks a write of the kept copy.
    /// </summary>
    private RecoveryOption? Resume()
    {
        Place[] read = [.. _places.Where(place => place.Copy is { State.IsRemoved: false })];
        if (!read.All(place => CanStay(place.Copy!) && place.Copy!.State.LeaderId == 0))
        {
            return null;
        }

        // Members that were set back lack committed entries. They must not be able to outvote the others, or to win by a later term.
        DataCopy furthest = _places.Select(place => place.Copy).OfType<DataCopy>()
            .Where(copy => !copy.State.IsRemoved || CopyRules.HasAllWrites(_kept, copy))
            .MaxBy(copy => (copy.Summary.Revision, copy.AppliedIndex))!;

        // A stopped member with damaged data may end at each start, so the quorum must do without it.
        Place[] usable =
        [
            .. read.Where(place => !place.Copy!.State.HasLostLog)
                .Where(place => IsKept(place.Copy!) || place.Copy is not { Kind: CopyKind.Directory, State.Damage: not null }),
        ];
        Place[] voters = [.. usable.Where(IsVoter)];
        DataCopy[] lagging = [.. voters.Select(place => place.Copy!).Where(copy => !CopyRules.HasAllWrites(copy, furthest))];
        if (voters.Length < QuorumAtStart(furthest, read) || lagging.Length >= Quorum || lagging.Length == voters.Length
            || lagging.Any(copy => copy.Summary.Term > furthest.Summary.Term))
        {
            return null;
        }

        Place[] stopped = [.. usable.Where(place => place.Copy!.Kind == CopyKind.Directory)];
        string[] names = [.. usable.Select(place => place.Member.Name)];
        RecoveryStep step = stopped.Length > 0
            ? RecoverySteps.Start(MembersOf(stopped)) with
            {
                Text = $"Start {string.Join(", ", stopped.Select(place => $"{place.Member.Name} with {place.Member.DataDirectory}"))}",
            }
            : new RecoveryStep(
                StepKind.Connect,
                names,
                "Wait a few seconds for an election. If no leader is elected and no finding reports a disk problem, "
                    + $"repair the network between {string.Join(", ", names)}, so that they are reachable at their recorded peer URLs");

        // Without --join, the others dial a member's recorded URLs, and only a quorum can change these. Another URL in its flag
        // may be a move, an alias or an outdated flag. Only the operator knows which.
        int unmoved = voters.Count(place => place.Copy!.State is not { HasNewPeerUrls: true, Joins: not true });
        return new RecoveryOption(_kept, Remedy.Resume, [step]) { IfMoved = Quorum > 1 && unmoved < Quorum && !_kept.IsBlank ? Force() : null };
    }

    /// <summary>A directory lists the members at the end of its log, but counts a removed voter until it has applied the removal.</summary>
    private int QuorumAtStart(DataCopy furthest, Place[] read)
    {
        bool countsRemoved = furthest.State.IsRemoved
            && !RecoveryRules.IsMemberOf(furthest, _kept)
            && read.All(place => place.Copy!.AppliedIndex < furthest.AppliedIndex);
        return countsRemoved ? ((_kept.State.Members.Count(member => !member.IsLearner) + 1) / 2) + 1 : Quorum;
    }

    /// <summary>Returns null unless the kept copy is an <see cref="UnfinishedRestore"/>.</summary>
    private RecoveryOption? FinishRestore()
    {
        KnownMember[] missing = [.. UnfinishedRestore.FindMissing(_kept, _facts).Select(absent => absent.Member)];
        if (missing.Length == 0)
        {
            return null;
        }

        // The IDs of the founders derive from their recorded URLs, so a restore must have exactly these.
        KnownMember WithName(KnownMember row) => row with { Name = Array.Find(_places, place => IsPlaceOf(place, row))?.Member.Name ?? row.Name };
        bool IsPlaceOf(Place place, KnownMember row) => place.Member.Id == row.Id || MemberNames.SharePeerUrl(place.Member, row);

        KnownMember[] founders = [.. _kept.State.RecordedMembers.Select(WithName).OrderBy(row => row.Name, StringComparer.Ordinal)];
        KnownMember[] restored = [.. founders.Where(row => missing.Any(member => member.Name == row.Name))];
        IEnumerable<Place> stopped = _places.Where(place => place.Copy?.Kind == CopyKind.Directory && IsVoter(place));
        RecoveryStep[] steps =
        [
            RecoverySteps.Stop(restored),
            .. restored.Select(member => RecoverySteps.SetAsideByHand(member.Name)),
            .. UnfinishedRestore.ListRestores(_kept, restored, founders, _facts),
            RecoverySteps.Start([.. MembersOf(stopped), .. restored]),
        ];
        return new RecoveryOption(_kept, Remedy.FinishRestore, steps) { LastResort = _kept.IsBlank ? null : Force() };
    }

    private RecoveryOption Force()
    {
        Place own = PlaceOf(_kept);
        Place[] others = [.. _places.Where(place => place.Copy is null || !IsKept(place.Copy))];

        // A silent member that only an older history lists may have left long ago. Misplaced data lists none of this installation.
        IEnumerable<Place> returning = others.Where(place => place.Member.Name != own.Member.Name && !place.IsRemoved
            && (place.Absence != Absence.Silent || _kept.State.IsMisplaced || RowOf(place) is not null));
        string[] etcdctl = EtcdctlFor([own]);

        // The log of a member may have an alarm that it has not applied, and ending no alarm does no harm.
        RecoveryStep[] steps =
        [
            RecoverySteps.StopAll(MembersOf(_places)),
            .. SetAside(others),
            .. _kept.KeptFolder is { } folder ? [RecoverySteps.PutBack(own.Member, folder)] : Array.Empty<RecoveryStep>(),
            .. RecoverySteps.Force(own.Member, _kept.State.HasForceFlag),
            .. UpdatePeerUrls(own.Member, etcdctl),
            RecoverySteps.Disarm(etcdctl) with { Text = "If writes fail with 'corrupt cluster', disarm the alarm" },
            .. RecoverySteps.Return(MembersOf(returning), Joins, etcdctl),
        ];
        return new RecoveryOption(_kept, Remedy.Force, steps) { Unasked = MemberSearch.FindUnasked(_kept, _facts) };
    }

    /// <summary>Added members look for a sole member at its recorded peer URLs. --join updates them by itself.</summary>
    private RecoveryStep[] UpdatePeerUrls(KnownMember own, string[] etcdctl) => _kept.State switch
    {
        _ when Joins == true => [],
        { HasNewPeerUrls: true } => [RecoverySteps.Update(own, etcdctl)],
        { HasRecordedPeerUrls: false, RecordedOwn: { } recorded } =>
            [RecoverySteps.UpdateIfMoved(own with { PeerUrls = recorded.PeerUrls }, etcdctl)],
        _ => [],
    };

    private RecoveryOption Restore()
    {
        RecoveryStep[] steps =
        [
            .. _kept.IsUnchecked ? [RecoverySteps.CheckBackup(_kept.RestoreArguments)] : Array.Empty<RecoveryStep>(),
            RecoverySteps.StopAll(MembersOf(_places)),
            .. RestoreFrom(_kept.RestoreArguments, _places),
        ];
        return new RecoveryOption(_kept, Remedy.Restore, steps) { Unasked = MemberSearch.FindUnasked(_kept, _facts) };
    }

    /// <summary>A forced start refuses the data of a removed member, but an ordinary start serves it.</summary>
    private RecoveryOption Rescue()
    {
        Place own = PlaceOf(_kept);

        // Any of the places may be the directory into which a folder is put back.
        RecoveryStep[] putBack = _kept.KeptFolder is { } folder ? [.. _places.Select(SetAside), RecoverySteps.PutBack(own.Member, folder)] : [];
        RecoveryStep[] steps =
        [
            RecoverySteps.StopAll(MembersOf(_places)),
            .. putBack,
            .. RecoverySteps.Rescue(own.Member, _kept.Summary.Revision, EtcdctlFor([own])),
            .. RestoreFrom(RecoverySteps.RescueFile, putBack.Length > 0 ? [own] : _places),
        ];
        return new RecoveryOption(_kept, Remedy.Rescue, steps) { Unasked = MemberSearch.FindUnasked(_kept, _facts) };
    }

    /// <param name="source">The arguments that select the backup.</param>
    /// <param name="occupied">The places to set aside. A restore refuses the directory of a process that has only waited, too.</param>
    private IEnumerable<RecoveryStep> RestoreFrom(string source, Place[] occupied)
    {
        // The flags of a member name itself and the voters, so the other learners are added afterwards. They have the recorded URLs.
        Place? first = _places.Any(place => place.Copy?.State is { HasNewPeerUrls: true, IsMisplaced: false })
            ? null
            : _places.Where(place => place.Copy?.RestoreArguments.Length > 0).MinBy(place => place.Member.IsLearner);
        Place[] wanted = [.. _places.Where(place => !place.IsRemoved || first?.Copy!.State.Members.Any(row => row.Id == place.Member.Id) == true)];
        Place[] learners = [.. wanted.Where(place => place != first && IsLearnerFor(first?.Copy, place))];
        KnownMember[] founders = MembersOf(wanted.Except(learners));
        return
        [
            .. occupied.Length > 0 ? occupied.Select(SetAside) : [RecoverySteps.SetAsideByHand(name: null)],
            .. first is null
                ? RecoverySteps.RestoreUnknown(source, founders)
                : RecoverySteps.Restore($"{source} {first.Copy!.RestoreArguments}", founders),
            .. RecoverySteps.Return(MembersOf(learners), Joins, EtcdctlFor(first is null ? [] : [first])),
        ];
    }

    private bool IsKept(DataCopy copy) => ReferenceEquals(copy, _kept);

    /// <summary>Whether a member can go on with its data beside the kept copy.</summary>
    private bool CanStay(DataCopy copy) => !copy.State.HasStopped
        && RecoveryRules.IsMemberOf(copy, _kept)
        && !RecoveryRules.HasLeft(copy, _kept)
        && (IsKept(copy) || CopyRules.Contains(_kept, copy) || RecoveryRules.IsOnlyBehind(copy, _kept));

    private bool IsVoter(Place place) => RowOf(place) is { IsLearner: false };

    /// <summary>
    /// The member of the kept history that has this place. Its ID differs if one of the histories has replaced the member.
    /// </summary>
    private KnownMember? RowOf(Place place) =>
        _kept.State.Members.FirstOrDefault(row => row.Name == place.Member.Name)
        ?? _kept.State.Members.FirstOrDefault(row => row.PeerUrls.Intersect(place.Member.PeerUrls).Any());

    private string[] EtcdctlFor(IEnumerable<Place> serving)
    {
        // The address that has worked for doctor may be a tunnel, behind which the advertised one cannot be reached.
        IEnumerable<string> urls =
            serving.SelectMany(place => place.Copy!.Address.Length > 0 ? [place.Copy.Address] : place.Member.ClientUrls.Take(1));

        // Without the flag, etcdctl would call its default address, which may be another cluster's.
        IEnumerable<string> known = MisplacedData.HasNoPlace(_kept) ? [] : urls.Distinct();
        return [$"--endpoints={string.Join(',', known.DefaultIfEmpty("CLIENT_URL"))}", .. _facts.EtcdctlFlags];
    }

    /// <summary>A member with the data directory that it starts on. It has either a copy or an absence.</summary>
    private sealed record Place(KnownMember Member, DataCopy? Copy, Absence? Absence)
    {
        public bool IsRemoved => Copy is { State.IsRemoved: true };
    }
}
