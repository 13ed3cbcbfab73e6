using WebEtcd.Node.Memory;

namespace WebEtcd.Node.ClientPort;

/// <summary>
/// Limits the client connections of a node. Otherwise many idle clients could use up the file descriptors, which the node needs for its log and for connections to other
/// members.
/// </summary>
internal sealed class ClientPortBudget
{
    /// <summary>Number of file descriptors to reserve for files that the node opens after the start. As in etcd.</summary>
    public const int ReservedFiles = 150;

    private const int MinClients = 16;
    private const int MetricsConnections = 32;
    private const int Unlimited = 1_000_000;

    /// <param name="limit">Maximum number of open files of the process; null for no limit.</param>
    /// <param name="openFiles">Number of open files at the start.</param>
    public ClientPortBudget(int? limit, int openFiles, ILogger logger, ConnectionGuard? guard = null)
    {
        int maxClients = limit is { } fileLimit ? Math.Clamp(fileLimit - openFiles - ReservedFiles - MetricsConnections, MinClients, Unlimited) : Unlimited;
        Clients = new ConnectionSlots(maxClients, logger) { Guard = guard };
        Metrics = new ConnectionSlots(MetricsConnections, logger);
        if (limit is { } maxFiles)
        {
            if (maxFiles - openFiles - ReservedFiles - MetricsConnections < MinClients)
            {
                ClientPortLog.LimitTooLow(logger, maxFiles, maxClients);
            }
            else
            {
                ClientPortLog.Limits(logger, maxFiles, maxClients);
            }
        }
    }

    /// <summary>The connections of all client addresses together.</summary>
    public ConnectionSlots Clients { get; }

    /// <summary>The connections to --listen-metrics-urls. They are counted separately, so that a node with too many clients can still be monitored.</summary>
    public ConnectionSlots Metrics { get; }
}
