using System.Net.Sockets;
using WebEtcd.Peers.Protocol;
using WebEtcd.Shared.Values;

namespace WebEtcd.Peers.Links;

/// <summary>Dials one peer for raft messages, and logs the results. Blocks; only the sender's own thread calls it.</summary>
internal sealed class RaftDial(ulong peer, PeerUrls urls, PeerRoute route, PeerContext context)
{
    private readonly CancellationTokenSource _stop = CancellationTokenSource.CreateLinkedTokenSource(context.Stopping);
    private readonly LogDeduplicator<ulong> _loggedErrors = new();

    /// <summary>The failures since the last connection, at most one for each URL.</summary>
    private readonly Queue<DialFailure> _failures = new();
    private bool _hasReportedRejection;
    private volatile DialFailure? _failure;
    private volatile PeerRefusal? _refusal;

    /// <summary>Set if another cluster has refused the latest dial. May be read on any thread.</summary>
    public PeerRefusal? Refusal => _refusal;

    /// <summary>Null unless the latest dial of each URL has failed. May be read on any thread.</summary>
    public DialFailure? Failure => _failure;

    /// <summary>The URL of the latest dial.</summary>
    public Uri? Url { get; private set; }

    /// <summary>Dials the peer once. Returns null if this fails; then the next attempt uses the peer's next URL.</summary>
    public PeerConnection? TryOpen()
    {
        Url = urls.Current;
        if (Url is null)
        {
            return null;
        }

        PeerRefusal? refusal = null;
        DialFailure failure;
        bool mayBeFrozen = false;
        try
        {
            return Connected(Url, route.DialUrl(Url, _stop.Token));
        }
        catch (PeerRefusedException e) when (e.Answer is { Code: HelloCode.ClusterIdMismatch, ClusterId: 0 })
        {
            // A process that waits to join: an ordinary step of founding or of a replacement.
            failure = new DialFailure(DialOutcome.Rejected, e.Message);
            LogFailure(Url, failure.Reason);
        }
        catch (PeerRefusedException e)
        {
            failure = new DialFailure(DialOutcome.Rejected, e.Message);
            refusal = HelloValidator.RefusalOf(e.Answer);
            LogRejection(Url, e);
        }
        catch (OldReleaseException e)
        {
            failure = new DialFailure(DialOutcome.Rejected, e.Message) { IsReleaseTooOld = true };
            if (_loggedErrors.IsNew(peer, e.Message))
            {
                PeerLog.ReleaseTooOld(context.Logger, peer, UrlText.Of(Url), $"{e.Message}. {MemberReleases.Step}");
            }
        }
        catch (OtherDirectoryException e)
        {
            // The node has logged the reason.
            failure = new DialFailure(DialOutcome.Rejected, e.Message);
        }
        catch (Exception e) when (PeerFailure.IsConnectionLoss(e))
        {
            mayBeFrozen = e is SilentPortException;
            failure = FailureOf(e);
            LogFailure(Url, failure.Reason);
        }
        finally
        {
            _refusal = refusal;
        }

        // If the peer is only frozen at its name, a process at another address is a clone.
        bool haveAllUrlsFailed = _failures.Count + 1 >= urls.Count;
        if (haveAllUrlsFailed && !mayBeFrozen && route.TryFallback(Url, _stop.Token) is { } connection)
        {
            return Connected(Url, connection);
        }

        if (haveAllUrlsFailed && route.TryClaim(_stop.Token) is { } claimed)
        {
            Url = claimed.Url;
            return Connected(claimed.Url, claimed.Connection);
        }

        Remember(failure);
        urls.SwitchToNext();
        return null;
    }

    public void Cancel() => _ = _stop.CancelAsync();

    private PeerConnection Connected(Uri url, PeerConnection connection)
    {
        _failures.Clear();
        _failure = null;
        _refusal = null;
        _loggedErrors.Forget(peer);
        PeerLog.Connected(context.Logger, peer, UrlText.Of(url), connection.Software);
        return connection;
    }

    private void LogRejection(Uri url, PeerRefusedException refusal)
    {
        HelloCode code = refusal.Answer.Code;
        if (code != HelloCode.OtherDirectory && _loggedErrors.IsNew(peer, refusal.Message))
        {
            PeerLog.RefusedBy(context.Logger, peer, UrlText.Of(url), refusal.Message);
        }

        if (_hasReportedRejection || code is not (HelloCode.Removed or HelloCode.OtherDirectory))
        {
            return;
        }

        _hasReportedRejection = true;
        if (code == HelloCode.Removed)
        {
            PeerLog.Removed(context.Logger, peer);
        }

        HelloValidator.Report(refusal.Answer, context.Handler);
    }

    private static DialFailure FailureOf(Exception error) => error switch
    {
        PeerCertificateException shown => new(DialOutcome.Rejected, shown.Message) { Certificate = shown.Certificate },
        SocketException socket => new(
            socket.SocketErrorCode == SocketError.ConnectionRefused ? DialOutcome.PortClosed : DialOutcome.NoAnswer,
            $"{socket.Message} ({socket.SocketErrorCode})"),
        _ => new(DialOutcome.NoAnswer, error.Message),
    };

    /// <summary>Also reports the peer as ended when all its addresses have refused a connection, one after the other.</summary>
    private void Remember(DialFailure failure)
    {
        int urlCount = Math.Max(1, urls.Count);
        _failures.Enqueue(failure);
        while (_failures.Count > urlCount)
        {
            _failures.Dequeue();
        }

        _failure = _failures.Count == urlCount ? _failures.MaxBy(one => one.Outcome) : null;
        if (_failure is { Outcome: DialOutcome.PortClosed })
        {
            context.Handler.ReportEnded(peer);
        }
    }

    private void LogFailure(Uri url, string reason)
    {
        if (!_stop.IsCancellationRequested && _loggedErrors.IsNew(peer, reason))
        {
            PeerLog.CannotReach(context.Logger, peer, UrlText.Of(url), reason);
        }
    }
}
