using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using WebEtcd.Client;

namespace WebEtcd.Extensions.Hosting;

/// <summary>A hosted service that runs in one program at a time, the leader. If that program ends, another one takes over within seconds.</summary>
/// <param name="client">The client.</param>
/// <param name="election">The name of the election, which is the same in all programs.</param>
/// <param name="log">Receives a message when the leadership begins and ends.</param>
public abstract partial class EtcdLeaderService(IEtcdClient client, string election, ILogger log) : BackgroundService
{
    private static readonly TimeSpan RetryDelay = TimeSpan.FromSeconds(1);

    /// <inheritdoc cref="EtcdLeaderService(IEtcdClient, string, ILogger)"/>
    protected EtcdLeaderService(EtcdClient client, string election, ILogger log)
        : this((IEtcdClient)client, election, log)
    {
    }

    /// <summary>A value that other programs can read while this program leads. By default, the name of the machine.</summary>
    protected virtual string Value => Environment.MachineName;

    /// <summary>
    /// The work of the leader. When this method returns, or fails with an <see cref="EtcdException"/>, the program gives up its leadership,
    /// and takes part in the election again a second later. Other exceptions end the service.
    /// </summary>
    /// <param name="leadership">The leadership, with the client, and the fencing token for writes to other systems.</param>
    /// <param name="cancellationToken">Is canceled when the program stops, or has lost the leadership.</param>
    protected abstract Task LeadAsync(EtcdLeadership leadership, CancellationToken cancellationToken);

    /// <inheritdoc/>
    protected sealed override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        while (!stoppingToken.IsCancellationRequested)
        {
            try
            {
                EtcdLeadership leadership = await client.CampaignAsync(election, Value, cancellationToken: stoppingToken).ConfigureAwait(false);
                await using (leadership.ConfigureAwait(false))
                {
                    await WorkAsync(leadership, stoppingToken).ConfigureAwait(false);
                }
            }
            catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested)
            {
                return;
            }
            catch (Exception error) when (IsFromCluster(error))
            {
                LogCallFailed(log, election, error);
            }

            await Task.Delay(RetryDelay, stoppingToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // The work may wrap the error of a call, or cancel a call that takes too long.
    private static bool IsFromCluster(Exception error) => error switch
    {
        EtcdException => true,
        AggregateException { InnerExceptions.Count: > 0 } several => several.InnerExceptions.All(IsFromCluster),
        _ => error.InnerException is { } cause && IsFromCluster(cause),
    };

    private async Task WorkAsync(EtcdLeadership leadership, CancellationToken stoppingToken)
    {
        using var leadershipEnd = CancellationTokenSource.CreateLinkedTokenSource(stoppingToken, leadership.Lost);
        LogLeads(log, election, leadership.FencingToken);
        try
        {
            await LeadAsync(leadership, leadershipEnd.Token).ConfigureAwait(false);
        }
        catch (OperationCanceledException) when (stoppingToken.IsCancellationRequested || leadership.Lost.IsCancellationRequested)
        {
            // The leadership was lost, or the program stops.
        }
        finally
        {
            LogEnded(log, election, leadership.Lost.IsCancellationRequested ? "lost" : "given back");
        }
    }

    [LoggerMessage(1, LogLevel.Information, "This program leads '{Election}', with fencing token {FencingToken}")]
    private static partial void LogLeads(ILogger log, string election, long fencingToken);

    [LoggerMessage(2, LogLevel.Information, "The leadership of '{Election}' was {Reason}")]
    private static partial void LogEnded(ILogger log, string election, string reason);

    [LoggerMessage(3, LogLevel.Warning, "A call to the cluster has failed; this program enters the election '{Election}' again")]
    private static partial void LogCallFailed(ILogger log, string election, Exception error);
}
