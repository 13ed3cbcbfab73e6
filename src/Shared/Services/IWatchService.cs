using System.Threading.Channels;
using WebEtcd.Shared.Protos;

namespace WebEtcd.Shared.Services;

/// <summary>Opens watch streams.</summary>
public interface IWatchService
{
    /// <summary>Opens a stream for any number of watchers. Dispose it when the client disconnects.</summary>
    IWatchSession Open(CallContext context);
}

/// <summary>A client's watch stream. One thread may send requests while another thread reads responses.</summary>
public interface IWatchSession : IAsyncDisposable
{
    /// <summary>Processes a create, cancel or progress request. The result comes as a response.</summary>
    ValueTask SendAsync(WatchRequest request, CancellationToken cancellation);

    /// <summary>
    /// The responses for the client, in order. The channel is bounded: a client that does not read delays only its own watchers. It completes when the
    /// session is disposed, with an exception if the stream has failed.
    /// </summary>
    ChannelReader<WatchResponse> Responses { get; }

    /// <summary>
    /// Cancelled when the member has ended the stream to free its memory, because the client has stalled. Stop sending then;
    /// <see cref="Responses"/> has the error.
    /// </summary>
    CancellationToken Evicted => CancellationToken.None;

    /// <summary>Call it for each piece of a large response that the client has taken, so that a slow client does not count as stalled.</summary>
    void MarkProgress()
    {
    }
}
