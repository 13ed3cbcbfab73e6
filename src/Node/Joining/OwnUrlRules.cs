using System.Net;
using WebEtcd.Shared.Protos.Join;
using WebEtcd.Storage;

namespace WebEtcd.Node.Joining;

/// <summary>What a new member does whose peer URL was taken from --initial-cluster by its name.</summary>
internal enum OwnUrlVerdict
{
    /// <summary>A connection to the URL has arrived at this process.</summary>
    Start,

    /// <summary>Nothing is proven. The URL may be another machine's, or its name, Service or floating IP may not be ready.</summary>
    Wait,

    /// <summary>Another process already is this member at the URL.</summary>
    Refuse,
}

/// <summary>
/// Keeps a machine with a copied --name from becoming another machine's member. The other members would remember its data directory, and
/// reject the real member for good. Local addresses prove nothing, because the URL may lead through NAT. Pure.
/// </summary>
internal static class OwnUrlRules
{
    /// <param name="isReached">Whether a process, this one or another, has dialed the URL and arrived here.</param>
    /// <param name="answerers">The members that have answered at the URL. A floating IP may still be on another member's machine.</param>
    public static OwnUrlVerdict Decide(NodeIdentity own, bool isReached, IEnumerable<NodeIdentity> answerers) =>
        answerers.Contains(own) ? OwnUrlVerdict.Refuse : isReached ? OwnUrlVerdict.Start : OwnUrlVerdict.Wait;

    /// <summary>
    /// Whether this machine alone resolves the URL to itself, so that dialing it proves nothing. A cloned machine has the original's
    /// host name for a loopback address in /etc/hosts.
    /// </summary>
    /// <param name="own">The addresses of the URL.</param>
    /// <param name="others">The addresses of the other members.</param>
    public static bool IsPrivateName(IReadOnlyList<IPAddress> own, IEnumerable<IPAddress> others) =>
        IsLoopback(own) && !others.All(IPAddress.IsLoopback);

    public static bool IsLoopback(IReadOnlyList<IPAddress> addresses) => addresses.Count > 0 && addresses.All(IPAddress.IsLoopback);

    /// <summary>Null for <see cref="OwnUrlVerdict.Start"/>.</summary>
    /// <param name="seen">What has happened when this process dialed the URL.</param>
    public static JoinReason? Explain(OwnUrlVerdict verdict, string name, string urls, string seen) => verdict switch
    {
        OwnUrlVerdict.Refuse => new JoinReason
        {
            Cause = $"--initial-cluster gives '{name}' the peer URL {urls}, and another process already runs there as that member.",
            NextStep = "Set --name to this machine's name in --initial-cluster, and --initial-advertise-peer-urls to its URL.",
        },
        OwnUrlVerdict.Wait => new JoinReason
        {
            Cause = $"--initial-cluster gives '{name}' the peer URL {urls}, but no connection to it has reached this process. "
                + $"The result of connecting to it was: {seen.TrimEnd('.')}.",
            NextStep = "If that is another machine's URL, correct --name. Otherwise start another member, and check DNS and the route. "
                + "To skip this check, give the URL in --initial-advertise-peer-urls.",
        },
        _ => null,
    };
}
