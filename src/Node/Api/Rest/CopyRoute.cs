using System.Globalization;
using WebEtcd.Node.Api.Rest.Bodies;
using WebEtcd.Node.Api.Rest.Http;
using WebEtcd.Node.Api.Rest.Routing;
using WebEtcd.Node.Damage;
using WebEtcd.Node.Services;
using WebEtcd.Shared.Copies;
using WebEtcd.Shared.Services;
using static WebEtcd.Node.Api.Rest.Routing.RestParameter;

namespace WebEtcd.Node.Api.Rest;

/// <summary>
/// How far this member's data and its backups have come. While authentication is on, the caller must be signed in, and only root may
/// have the backups read.
/// </summary>
internal sealed class CopyRoute(RunningCopies copies, KeptFolders kept, KeyReadBarrier barrier, ICallerService callers) : IRestRoutes
{
    private const int MaxRevisions = 64;

    public static void Map(RouteGroupBuilder api) =>
        api.MapGet("/copies", (CopyRoute route, RestCall call) => route.HandleAsync(call))
            .WithHead()
            .WithName("listCopies")
            .WithSummary("Shows the last revision of this member and of its backups.")
            .WithDescription("'webetcd doctor' compares these revisions. Works without a quorum.")
            .WithParameters(
                Flag("backups", "Also read the member's backups. With authentication, only root may do so."),
                Text("revisions", $"Up to {MaxRevisions} revisions whose timestamps to return, separated by commas."))
            .WithResponse<CopyListBody>("The member's own data set, followed by the backups.");

    public static CopyListBody BodyOf(CopyListing listing) => new(
        listing.Copies.Select(BodyOf),
        listing.Copies[0].State.Members.Where(member => member.IsStarted).Select(member => member.Name),
        listing.Problems,
        StateOf(listing.Copies[0].State),
        listing.Faults.Select(fault => new BackupFaultBody(fault.Backup, fault.Revision, fault.Text)),
        listing.KeptFolders);

    private async Task HandleAsync(RestCall call)
    {
        bool wantsBackups = call.Query.GetFlag("backups");
        string? refusal = wantsBackups ? await FindRefusalOfBackupsAsync(call.Context) : null;
        CopyListing listing = await copies.ListAsync(wantsBackups && refusal is null, ReadRevisions(call), call.Http.RequestAborted);
        if (wantsBackups)
        {
            listing = refusal is null ? await kept.AddToAsync(listing, call.Http.RequestAborted) : listing with { Problems = [refusal] };
        }

        await JsonResponse.WriteAsync(call.Http, BodyOf(listing));
    }

    private async Task<string?> FindRefusalOfBackupsAsync(CallContext context)
    {
        if (!barrier.HasState)
        {
            return "A member reads no backups before it has the cluster's state, or while it is still copying a source. "
                + "To compare them, pass their location as --backup-dir.";
        }

        bool isRoot = !callers.IsAuthenticationEnabled || await callers.IsRootAsync(context);
        return isRoot ? null : "Only root may have the backups of the members read.";
    }

    private static long[] ReadRevisions(RestCall call)
    {
        string[] texts = (call.Query.GetText("revisions") ?? "").Split(',', StringSplitOptions.RemoveEmptyEntries | StringSplitOptions.TrimEntries);
        long[] revisions = [.. texts.Select(text => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out long number) ? number : 0)];
        return revisions.Length <= MaxRevisions && !revisions.Contains(0)
            ? revisions
            : throw QueryParameters.Invalid("revisions", $"must be up to {MaxRevisions} revisions, separated by commas");
    }

    private static string Hex(ulong id) => $"{id:x}";

    /// <summary>A voter also names an unconfirmed leader, so that doctor does not force a cluster that is only slow.</summary>
    private static MemberStateBody StateOf(MemberState state) => new(
        Hex(state.ClusterId),
        Hex(state.MemberId),
        Hex(state is { HasUnconfirmedLeader: true, Own.IsLearner: false } ? state.UnconfirmedLeaderId : state.LeaderId),
        state.HasUnconfirmedLeader,
        state.HasStopped,
        state.Alarms.Select(Hex),
        state.Joins == true,
        state.HasForceFlag,
        state.IsRemoved,
        state.LogDirectory ?? "",
        (long)state.UnsyncedEntries,
        state.Damage,
        state.AdvertisedPeerUrls,
        state.RestoredFrom is { } from ? new RestoreSourceBody(from.Backup, from.Chain, from.Moment, from.Revision, from.StartRevision) : null,
        state.Members.Select(member => new KnownMemberBody(
            member.Name, Hex(member.Id), member.IsLearner, member.Answers, Hex(member.DirectoryId), member.ClientUrls, member.PeerUrls, member.HasOtherData)));

    private static CopyBody BodyOf(DataCopy copy) => new(
        copy.Kind == CopyKind.Backup ? "backup" : "member",
        copy.Name,
        copy.Summary.Revision,
        copy.Summary.LastWriteMs,
        copy.Summary.KeyCount,
        (long)copy.Summary.Term,
        (long)copy.Summary.LastIndex,
        (long)copy.AppliedIndex,
        copy.IsServing,
        copy.StoreDiffers,
        copy.Kind == CopyKind.Backup ? !copy.IsUnchecked : null,
        copy.DataDirectory,
        copy.RestoreArguments,
        copy.Times.Select(time => new RevisionTimeBody(time.Key, time.Value)));
}
