using WebEtcd.Shared.Values;

namespace WebEtcd.Shared.Copies;

/// <summary>The network and the files, as doctor reads them. A failure is part of the result.</summary>
public interface ICopyReader
{
    /// <param name="revisions">The revisions whose times are wanted.</param>
    Task<MemberReply> AskAsync(MemberAddress address, bool readsBackups, IReadOnlyList<long> revisions);

    /// <summary>Reads the data directories and the backups that the user has named.</summary>
    /// <inheritdoc cref="AskAsync"/>
    Task<IReadOnlyList<CopyListing>> ReadFilesAsync(IReadOnlyList<long> revisions);
}

/// <param name="Replies">Of the named addresses, and then of those that were found.</param>
/// <param name="Plan">Null if none is needed or wanted.</param>
public sealed record SurveyResult(IReadOnlyList<MemberReply> Replies, RecoveryPlan? Plan);

/// <summary>
/// Collects the facts for <see cref="RecoveryRules"/>, starting from the addresses that the user has named. It changes nothing.
/// </summary>
public sealed class CopySurvey(ICopyReader reader)
{
    /// <summary>Limits the search, in case answers keep naming new members.</summary>
    private const int MaxAddresses = 64;

    /// <summary>Whether to compare all copies also while the cluster serves.</summary>
    public bool AlwaysCompares { get; init; }

    /// <summary>Whether a named member has reported a problem. The others are then asked also while it serves.</summary>
    public bool HasProblems { get; init; }

    /// <summary>False if any certificate of a server is accepted.</summary>
    public bool VerifiesTls { get; init; } = true;

    /// <inheritdoc cref="RecoveryFacts.EtcdctlFlags"/>
    public IReadOnlyList<string> EtcdctlFlags { get; init; } = [];

    public async Task<SurveyResult> RunAsync(IEnumerable<Uri> endpoints)
    {
        List<MemberReply> replies = [.. await AskAsync(endpoints.Select(url => new MemberAddress(url)))];
        if (!AlwaysCompares && !HasProblems && DoAllServe(replies))
        {
            return new SurveyResult(replies, Plan: null);
        }

        IReadOnlyList<CopyListing> files = await reader.ReadFilesAsync([]);
        DataCopy[] directories = [.. files.SelectMany(listing => listing.Copies).Where(copy => copy.Kind == CopyKind.Directory)];
        while (replies.Count < MaxAddresses && MemberSearch.FindNext(replies, directories, VerifiesTls) is { Count: > 0 } next)
        {
            replies.AddRange(await AskAsync(next.Take(MaxAddresses)));
        }

        if (!AlwaysCompares && DoAllServe(replies))
        {
            return new SurveyResult(replies, Plan: null);
        }

        // Backups matter only if data must be chosen, and a bucket may take a minute to list.
        if (!AlwaysCompares && await PlanAsync(replies, files) is { IsHarmless: true } harmless)
        {
            return new SurveyResult(replies, harmless);
        }

        MemberReply[] withBackups = await AskAgainAsync(replies, readsBackups: _ => true, []);
        return new SurveyResult(withBackups, await PlanAsync(withBackups, files));
    }

    private static bool DoAllServe(List<MemberReply> replies) => replies.TrueForAll(reply => !reply.IsTooOld && reply.Own?.IsServing != false);

    /// <summary>Members that share a place list the same backups, and one member may answer at two addresses.</summary>
    private static string KeyOf(DataCopy copy) => copy.Kind == CopyKind.Backup
        ? $"{copy.Name} {copy.AppliedIndex}"
        : $"{copy.Kind} {copy.Name} {copy.KeptFolder ?? copy.DataDirectory} {copy.State.ClusterId} {copy.State.Own?.DirectoryId}";

    /// <summary>The given listings have the last revisions. A second round asks each copy for its times of these.</summary>
    private async Task<RecoveryPlan> PlanAsync(IReadOnlyList<MemberReply> replies, IReadOnlyList<CopyListing> files)
    {
        CopyListing[] first = [.. replies.Select(reply => reply.Listing), .. files];

        // The check of a named place has no time limit, so its result replaces what a member could only list.
        HashSet<string> faulty = [.. files.SelectMany(listing => listing.Faults).Where(fault => !fault.IsInconclusive).Select(fault => fault.Backup)];
        DataCopy[] copies =
        [
            .. first.SelectMany(listing => listing.Copies)
                .Where(copy => !copy.IsUnchecked || !faulty.Contains(copy.Name))
                .OrderBy(copy => copy.IsUnchecked)
                .DistinctBy(KeyOf),
        ];
        long[] revisions = [.. copies.Select(copy => copy.Summary.Revision).Distinct()];
        List<CopyListing> second = [];
        if (copies.Length > 1)
        {
            // A place that hangs is not waited for twice.
            MemberReply[] later = await AskAgainAsync(replies, readsBackups: reply => reply.Listing.Copies.Count > 1, revisions);
            second.AddRange(later.Select(reply => reply.Listing));
            second.AddRange(await reader.ReadFilesAsync(revisions));
        }

        ILookup<string, DataCopy> timed = second.SelectMany(listing => listing.Copies).ToLookup(KeyOf);
        copies = [.. copies.Select(copy => timed[KeyOf(copy)].MaxBy(same => same.Times.Count) is { } again ? copy with { Times = again.Times } : copy)];
        copies = MemberNames.Align([.. copies.Select(copy => MisplacedData.Confine(copy, copies))]);
        return RecoveryRules.Plan(new RecoveryFacts(copies, MemberSearch.FindAbsent(replies, copies))
        {
            Problems = [.. first.Concat(second).SelectMany(listing => listing.Problems).Distinct()],
            Faults = [.. first.SelectMany(listing => listing.Faults).Distinct()],
            KeptFolders =
            [
                .. replies.SelectMany(reply => reply.Listing.KeptFolders.Select(path => new KeptFolder(path, reply.Name))),
                .. files.SelectMany(listing => listing.KeptFolders).Distinct().Select(path => new KeptFolder(path, Member: null)),
            ],
            EtcdctlFlags = EtcdctlFlags,
        });
    }

    private Task<MemberReply[]> AskAsync(IEnumerable<MemberAddress> addresses) =>
        Task.WhenAll(addresses.Select(address => AskAsync(address, readsBackups: false, [])));

    private Task<MemberReply[]> AskAgainAsync(IEnumerable<MemberReply> replies, Predicate<MemberReply> readsBackups, long[] revisions) =>
        Task.WhenAll(
            replies.Select(reply => reply.Own is null ? Task.FromResult(reply) : AskAsync(reply.Address, readsBackups(reply), revisions)));

    private async Task<MemberReply> AskAsync(MemberAddress address, bool readsBackups, long[] revisions)
    {
        MemberReply reply = MemberSearch.Verify(await reader.AskAsync(address, readsBackups, revisions));
        if (reply.Own is not { } own)
        {
            return reply;
        }

        DataCopy[] copies = [own with { Address = UrlText.Of(address.Url) }, .. reply.Listing.Copies.Skip(1)];
        return reply with { Listing = reply.Listing with { Copies = copies } };
    }
}
