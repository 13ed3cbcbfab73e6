using Google.Protobuf;
using WebEtcd.Node.Consensus;
using WebEtcd.Node.Startup;
using WebEtcd.Peers;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.StateMachine.Membership;
using WebEtcd.Storage.Checkpoints;

namespace WebEtcd.Node.Joining;

/// <summary>The result of a step of a <see cref="RestartCheck"/>.</summary>
/// <param name="Reason">Why the process waits, or what became of --force-new-cluster; null after an ordinary restart.</param>
/// <param name="ForcedIds">The members that this one has ever removed with --force-new-cluster.</param>
internal sealed record RestartOutcome(RestartVerdict Verdict, JoinReason? Reason, IReadOnlyList<ulong> ForcedIds)
{
    public bool Waits => Verdict is RestartVerdict.WaitAsCopy or RestartVerdict.WaitAsOtherMember or RestartVerdict.WaitAsForcedOut;

    public ClusterStart ApplyTo(ClusterStart start) => start with { IsForced = Verdict == RestartVerdict.Force, ForcedIds = ForcedIds };
}

/// <summary>
/// Asks the other members before a member with data starts, with and without --join, and decides by <see cref="RestartRules"/>. It notes in the
/// data directory what later starts must know. Its peer port is closed meanwhile, so an answer with its own id comes from another process.
/// </summary>
internal sealed class RestartCheck(JoinSettings settings, RestartingMember own, NodeStorage storage, IMemberProbe probe, TimeProvider time)
{
    private const int MaxUrls = 64;

    private readonly JoinNotes _notes = new(storage);

    /// <summary>The member of a data directory; null if it has no log yet.</summary>
    public static RestartingMember? FindMember(NodeStorage storage)
    {
        RecoveredState recovered = storage.Recovered;
        if (recovered.Identity is not { } identity || !Recovery.HasLog(recovered))
        {
            return null;
        }

        try
        {
            ReadOnlyMemory<byte> tables = recovered.Checkpoint?.Tables ?? default;
            MemberRecord[] stored = [.. MemberTable.Parser.WithDiscardUnknownFields(true).ParseFrom(tables.Span).Members.Select(JoinRows.RecordOf)];
            IReadOnlyList<MemberRecord> members = ForcedCluster.FindMembers(stored, recovered.Checkpoint?.AppliedIndex ?? 0, recovered.Entries);
            return new RestartingMember(identity, storage.Identities.Own, [.. members.Select(member => WithKnownDirectory(member, storage))]);
        }
        catch (InvalidProtocolBufferException)
        {
            // The recovery reports tables that cannot be read.
            return null;
        }
    }

    public async Task<RestartOutcome> StepAsync(CancellationToken cancellation)
    {
        MemberAnswer[] answers = RestartRules.IsAlone(own) ? [] : await AskAsync(cancellation);
        RestartVerdict verdict = RestartRules.Decide(
            settings, own with { HasLostLog = storage.Recovered.LogLoss is not null }, _notes.Current, answers);
        _notes.Update(note => RestartRules.Remember(settings, own, note, verdict));
        if (verdict == RestartVerdict.Force || RestartRules.IsIndispensable(own))
        {
            DamagedProcess.DropMark(storage, time);
        }

        // A person has chosen the history of this member.
        if (verdict == RestartVerdict.Force && Divergence.ReasonIn(storage.DamageMark.Read()) is not null)
        {
            storage.DamageMark.Clear();
        }

        return new RestartOutcome(verdict, RestartReasons.Of(verdict, settings, own), _notes.Current.ForcedIds);
    }

    private static MemberRecord WithKnownDirectory(MemberRecord member, NodeStorage storage) =>
        member.DirectoryId != 0 ? member : member with { DirectoryId = storage.Identities.Others.GetValueOrDefault(member.Id) };

    /// <summary>Asks the members that this one knows, and then those that the answers name: members may have joined or moved since.</summary>
    private async Task<MemberAnswer[]> AskAsync(CancellationToken cancellation)
    {
        Uri[] known = [.. UrlsOf(own.Members).Concat(settings.JoinUrls).Distinct()];
        MemberAnswer[] first = await AskAsync(known, [], cancellation);
        Uri[] named = [.. UrlsOf(first.SelectMany(answer => answer.Members)).Except(known).Take(MaxUrls)];

        // The name of this member can lead to this process, or nowhere, while the others reach another process in its place.
        PeerLocation[] rivals = [.. first.SelectMany(answer => answer.Locations).Where(at => at.MemberId == own.Identity.MemberId).Distinct().Take(MaxUrls)];
        return [.. first, .. await AskAsync(named, rivals, cancellation)];
    }

    private async Task<MemberAnswer[]> AskAsync(Uri[] urls, PeerLocation[] locations, CancellationToken cancellation)
    {
        // An ordinary restart waits only briefly for a member that is down.
        bool isOrdinary = !settings.ForcesCluster && own.Row is { } row && JoinRows.ShareUrl(row.PeerUrls, settings.PeerUrls);
        using var timeout = new CancellationTokenSource(isOrdinary ? JoinTimes.ResumeCheck : JoinTimes.Call, time);
        using var timeoutOrStop = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        Task<MemberAnswer?[]> askingLocations = Task.WhenAll(locations.Select(at => probe.AskAsync(at.Url, at.Address, timeoutOrStop.Token)));
        IReadOnlyList<MemberAnswer>[] answers = await Task.WhenAll(urls.Select(url => probe.AskAsync(url, timeoutOrStop.Token)));
        MemberAnswer?[] atLocations = await askingLocations;
        cancellation.ThrowIfCancellationRequested();
        return RestartRules.OfOwnCluster(own, answers.SelectMany(atUrl => atUrl).Concat(atLocations.OfType<MemberAnswer>()));
    }

    private static Uri[] UrlsOf(IEnumerable<MemberRecord> members) => JoinRows.UrlsOf(members.SelectMany(member => member.PeerUrls));
}
