using System.Text;
using WebEtcd.Peers;
using WebEtcd.Shared.Errors;
using WebEtcd.StateMachine.Membership;

namespace WebEtcd.Node.Services;

/// <summary>
/// Checks that all members know a kind of replicated state before it is proposed. A member of an earlier release would skip
/// such entries, and then differ from the others.
/// </summary>
internal sealed class ClusterFeatures(IPeerTransport peers, Func<IReadOnlyList<MemberRecord>> members, ulong ownMemberId, TimeProvider time)
{
    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(3);

    /// <summary>The response to <see cref="PeerMethod.Features"/>: the names of this release's features, one in each line.</summary>
    public static ReadOnlyMemory<byte> OwnNames { get; } =
        Encoding.UTF8.GetBytes(string.Join('\n', ClusterFeature.All.Select(feature => feature.Name)));

    /// <inheritdoc cref="FindObstacleAsync"/>
    /// <exception cref="EtcdException">A member does not know the feature, or may not know it.</exception>
    public async Task RequireAsync(ClusterFeature feature, bool isInUse, CancellationToken cancellation)
    {
        if (await FindObstacleAsync(feature, isInUse, cancellation) is { } error)
        {
            throw new EtcdException(error);
        }
    }

    /// <summary>Asks all other members. Returns the reason why the feature cannot be used now; null if it can.</summary>
    /// <param name="isInUse">
    /// The replicated state already contains the feature. All members knew it then, so one that does not respond is no obstacle.
    /// </param>
    public async Task<EtcdError?> FindObstacleAsync(ClusterFeature feature, bool isInUse, CancellationToken cancellation)
    {
        MemberRecord[] others = [.. members().Where(member => member.Id != ownMemberId)];
        bool?[] answers = await Task.WhenAll(others.Select(member => KnowsAsync(member.Id, feature, cancellation)));
        if (NamesOf(others.Where((_, i) => answers[i] is false)) is { Length: > 0 } outdated)
        {
            return new EtcdError(
                StatusCode.FailedPrecondition,
                $"etcdserver: {feature.Title} need a newer release of WebEtcd on all members; upgrade {outdated} first");
        }

        if (!isInUse && NamesOf(others.Where((_, i) => answers[i] is null)) is { Length: > 0 } silent)
        {
            return new EtcdError(
                StatusCode.FailedPrecondition,
                $"etcdserver: {feature.Title} can first be used when all members confirm that they know them; no response from {silent}");
        }

        return null;
    }

    private static string NamesOf(IEnumerable<MemberRecord> members) =>
        string.Join(", ", members.Select(member => member.NameOrId()));

    /// <returns>Null if the member does not respond.</returns>
    private async Task<bool?> KnowsAsync(ulong member, ClusterFeature feature, CancellationToken cancellation)
    {
        PeerAnswer<string> names = await peers.AskAsync(
            member, PeerMethod.Features, default, Encoding.UTF8.GetString, AnswerTimeout, time, cancellation);
        return names.IsEarlierRelease ? false : names.Value?.Split('\n').Contains(feature.Name);
    }
}

/// <summary>A kind of replicated state that earlier releases do not know.</summary>
/// <param name="Name">Part of the protocol between members.</param>
/// <param name="Title">For error messages; a plural.</param>
internal sealed record ClusterFeature(string Name, string Title)
{
    public static readonly ClusterFeature NamedTokens = new("named-tokens", "named tokens");

    public static readonly ClusterFeature OwnPasswords = new("own-passwords", "changes of one's own password");

    public static readonly ClusterFeature FolderLimits = new("folder-limits", "limits of folders");

    public static readonly IReadOnlyList<ClusterFeature> All = [NamedTokens, OwnPasswords, FolderLimits];
}
