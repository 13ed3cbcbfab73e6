using WebEtcd.Shared.Errors;

namespace WebEtcd.Logic.Formatting;

/// <summary>
/// Says what an error means for the user of a page, and what to do. The messages of <see cref="EtcdError"/> are made for programs, which compare them with those
/// of etcd.
/// </summary>
internal static class ErrorText
{
    private const string Prefix = "etcdserver: ";

    private static readonly Dictionary<EtcdError, string> Sentences = new()
    {
        [EtcdErrors.PermissionDenied] = "Your roles do not allow this. Ask someone with the root role for access.",
        [EtcdErrors.InvalidAuthToken] = "Your session has ended. Sign in again to continue.",
        [EtcdErrors.UserEmpty] = "Authentication is on, and you are not signed in. Sign in to continue.",
        [EtcdErrors.AuthFailed] = "The name or the password is wrong.",
        [EtcdErrors.AuthNotEnabled] = "Authentication is off: nobody needs to sign in.",
        [EtcdErrors.AuthOldRevision] = "Users or roles have changed. Reload the page, and sign in again if it asks you to.",
        [EtcdErrors.UserAlreadyExist] = "There is a user with this name already. Choose another name, or change that user.",
        [EtcdErrors.UserNotFound] = "There is no user with this name any more.",
        [EtcdErrors.RoleAlreadyExist] = "There is a role with this name already. Choose another name, or change that role.",
        [EtcdErrors.RoleNotFound] = "There is no role with this name any more.",
        [EtcdErrors.RoleNotGranted] = "The user does not have this role any more.",
        [EtcdErrors.PermissionNotGranted] = "The role does not have this permission any more.",
        [EtcdErrors.InvalidAuthManagement] = "The root user and its role must stay while authentication is on.",
        [EtcdErrors.Timeout] = "The cluster did not answer in time. A change may still take effect: look at the result before you try again.",
        [EtcdErrors.TimeoutDueToConnectionLost] = "The connection to the leader broke. A change may still take effect: look at the result before you try again.",
        [EtcdErrors.NoLeader] = "The cluster has no leader at the moment. Try again in a few seconds.",
        [EtcdErrors.Stopped] = "This node is stopping. The page moves to another one.",
        [EtcdErrors.TooManyRequests] = "The cluster is overloaded. Try again in a few seconds.",
        [EtcdErrors.NoSpace] = "The database has run out of space. The Storage page says what is still short, and root can end the alarm there.",
        [EtcdErrors.Compacted] = "This part of the history has been compacted.",
        [EtcdErrors.FutureRevision] = "This is a future revision: nothing has been written there yet.",
        [EtcdErrors.ContextDeadlineExceeded] = "The cluster did not answer in time. A change may still take effect: look at the result before you try again.",
        [EtcdErrors.Unhealthy] = "Too few members are connected. The Overview shows which are down.",
        [EtcdErrors.RequestTooLarge] = "This is larger than the cluster accepts in one request (--max-request-bytes). Write less at once.",
        [EtcdErrors.MemberBadUrls] = "A peer URL needs http or https, a host and a port, and no path, such as http://10.0.0.4:2380.",
        [EtcdErrors.PeerUrlExists] = "Another member has this peer URL. Choose another one, or remove that member first.",
        [EtcdErrors.LeaseNotFound] = "There is no such lease. It may have expired.",
        [EtcdErrors.LeaseTtlTooLarge] = "This time to live is too long. Choose a shorter one.",
        [EtcdErrors.Corrupt] = "The members have different data, so nothing can be written. The Overview says what to do.",
    };

    public static string Of(Exception error) => error is EtcdException expected ? Of(expected.Error) : error.Message;

    public static string Of(EtcdError error) => Sentences.TryGetValue(error, out string? sentence) ? sentence : CauseOf(error);

    /// <summary>The server's own words, without the usual advice to try again.</summary>
    public static string CauseOf(EtcdError error) => error.Detail is { } detail ? detail
        : error.Message.StartsWith(Prefix, StringComparison.Ordinal) ? $"{char.ToUpperInvariant(error.Message[Prefix.Length])}{error.Message[(Prefix.Length + 1)..]}."
        : error.Message;
}
