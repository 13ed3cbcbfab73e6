using System.Net;
using WebEtcd.Node.Logs;

namespace WebEtcd.Node.ClientPort;

internal static partial class ClientPortLog
{
    [LoggerMessage(1, LogLevel.Critical, "the accept loop of client address {Address} failed; no further client can connect")]
    public static partial void AcceptFailed(ILogger logger, EndPoint address, Exception error);

    [LoggerMessage(2, LogLevel.Debug, "connection from {Peer} ended before its first bytes: {Reason}")]
    public static partial void GoneBeforeFirstBytes(ILogger logger, EndPoint? peer, string reason);

    [LoggerMessage(EventId = 3, Message = "client {Peer} uses TLS on the address {Address}, which has no TLS; connection closed")]
    public static partial void TlsOnClearPort(ILogger logger, LogLevel level, EndPoint address, EndPoint? peer);

    [LoggerMessage(4, LogLevel.Information, StartTemplates.FileLimit)]
    public static partial void Limits(ILogger logger, int files, int clients);

    [LoggerMessage(5, LogLevel.Warning, "the limit of {Files} open files is too low: the node accepts {Clients} client connections, and may be unable to open its data files; raise the limit (ulimit -n, LimitNOFILE=)")]
    public static partial void LimitTooLow(ILogger logger, int files, int clients);

    [LoggerMessage(6, LogLevel.Warning, "all {Clients} client connections that the limit of open files allows are in use; further clients wait until others disconnect")]
    public static partial void Full(ILogger logger, int clients);
}
