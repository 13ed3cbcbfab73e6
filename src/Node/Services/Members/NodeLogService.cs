using WebEtcd.Node.Logs;
using WebEtcd.Node.Security;
using WebEtcd.Shared.Errors;
using WebEtcd.Shared.Services;

namespace WebEtcd.Node.Services.Members;

/// <summary>Recent log lines of this node, and its log level. For root.</summary>
/// <param name="history">Log lines on disk; null if they are not stored.</param>
internal sealed partial class NodeLogService(
    LogRing ring, LogLevelControl level, Authorizer authorizer, ArchiveReader archive, ILogger<NodeLogService> logger, LogHistory? history = null)
    : INodeLogService
{
    private const int MaxLines = 1000;
    private const int MaxLinesOfTimeRange = 100_000;
    private const int MaxSearchLength = 200;

    public async ValueTask<LogPage> ReadAsync(LogQuery query, CallContext context)
    {
        await authorizer.RequireRootAsync(context);
        return await ReadAsNodeAsync(query);
    }

    /// <summary>Reads the log without a check of the caller, for other members, which have checked it.</summary>
    /// <exception cref="EtcdException">The query is not valid.</exception>
    public async ValueTask<LogPage> ReadAsNodeAsync(LogQuery query)
    {
        int maxLines = query.HasTime ? MaxLinesOfTimeRange : MaxLines;
        if (query.Limit < 1 || query.Limit > maxLines)
        {
            throw new EtcdException(StatusCode.InvalidArgument, $"limit is {query.Limit}, and must be from 1 to {maxLines}");
        }

        if (query.Contains.Length > MaxSearchLength)
        {
            throw new EtcdException(StatusCode.InvalidArgument, $"the text to search for has {query.Contains.Length} characters, and may have {MaxSearchLength}");
        }

        LogPage? stored = query.HasTime && history is not null ? await archive.TryReadAsync(() => history.Read(query, level.Least)) : null;
        return stored ?? ring.Read(query, level.Least);
    }

    public async ValueTask<NodeLogLevel> LevelAsync(CallContext context)
    {
        await authorizer.RequireRootAsync(context);
        return level.Least;
    }

    public async ValueTask<NodeLogLevel> SetLevelAsync(NodeLogLevel newLevel, CallContext context)
    {
        await authorizer.RequireRootAsync(context);
        NodeLogLevel before = level.Least;
        level.Least = newLevel;
        LogLevelChange(LogLevels.Name(before), LogLevels.Name(newLevel), context.Peer);
        return before;
    }

    // Logged as an error, so that at every level except "none" the log shows why it has fewer lines.
    [LoggerMessage(Level = LogLevel.Error, Message = "The log level was changed from {Before} to {After} by {Peer}")]
    private partial void LogLevelChange(string before, string after, string peer);
}
