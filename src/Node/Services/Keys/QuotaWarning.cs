using System.Globalization;
using WebEtcd.Shared.Observation;
using WebEtcd.StateMachine;

namespace WebEtcd.Node.Services.Keys;

/// <summary>
/// Adds an event when the store uses 80 % of its quota, before the alarm stops writes, and again only after use has fallen below 75 %. Called after each batch,
/// by the thread that applies entries.
/// </summary>
internal sealed class QuotaWarning(EtcdStateMachine stateMachine, IEventSink events)
{
    private const double WarningShare = 0.80;
    private const double ResetShare = 0.75;
    private bool _hasWarned;

    public void Observe()
    {
        long quotaBytes = stateMachine.QuotaBytes;
        if (quotaBytes == 0)
        {
            return;
        }

        long usedBytes = stateMachine.QuotaUsedBytes;
        if (!_hasWarned && usedBytes >= quotaBytes * WarningShare)
        {
            _hasWarned = true;
            events.Add(
                ClusterEventKind.QuotaNearlyFull,
                string.Create(CultureInfo.InvariantCulture, $"The store uses {usedBytes * 100 / quotaBytes} % of its quota: {usedBytes} of {quotaBytes} bytes. Writes stop when it is full: compact, delete, or raise --quota-backend-bytes"));
        }
        else if (_hasWarned && usedBytes < quotaBytes * ResetShare)
        {
            _hasWarned = false;
        }
    }
}
