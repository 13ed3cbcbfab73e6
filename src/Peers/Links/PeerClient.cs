using System.Net;
using System.Text;
using WebEtcd.Peers.Protocol;
using WebEtcd.Shared.Errors;

namespace WebEtcd.Peers.Links;

/// <summary>Makes calls for a process that is not a member yet and knows only a URL. Each call opens a connection.</summary>
internal sealed class PeerClient(PeerTransportOptions options, IPeerStreamFactory streams)
{
    /// <summary>Calls the member at a URL, which accepts only <see cref="PeerMethod.Members"/> and <see cref="PeerMethod.Join"/>.</summary>
    /// <exception cref="EtcdException">
    /// The member returned an error. If the member cannot be reached, the code is Unavailable and the message has the reason.
    /// </exception>
    /// <exception cref="OperationCanceledException">The call was cancelled.</exception>
    public Task<ReadOnlyMemory<byte>> CallUrlAsync(Uri peerUrl, PeerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation) =>
        CallAddressAsync(peerUrl, null, method, request, cancellation);

    /// <summary>Like <see cref="CallUrlAsync"/>, at one address of the URL's host. Errors then leave out the URL.</summary>
    public async Task<ReadOnlyMemory<byte>> CallAddressAsync(
        Uri peerUrl, IPAddress? address, PeerMethod method, ReadOnlyMemory<byte> request, CancellationToken cancellation)
    {
        var dialer = new PeerDialer(options, streams, new PartitionSwitches());
        var target = new DialTarget(peerUrl, address is null ? null : [address]);
        PeerHello hello = PeerDialer.CreateHello(default, 0, ChannelKind.Call, options.Release);
        using var timeout = CancellationTokenSource.CreateLinkedTokenSource(cancellation);
        timeout.CancelAfter(options.SilenceLimit);
        try
        {
            using PeerConnection connection = await dialer.DialAsync(target, hello, options.MaxCallBytes + NumberedFrame.Overhead, timeout.Token);
            var buffer = new FrameBuffer();
            NumberedFrame.Write(buffer, FrameKind.Request, 1, (byte)method, request.Span);
            await connection.Stream.WriteAsync(buffer.Written, timeout.Token);
            return await ReadResponseAsync(connection.Reader, timeout.Token);
        }
        catch (Exception e) when (e is PeerRefusedException || PeerFailure.IsConnectionLoss(e))
        {
            cancellation.ThrowIfCancellationRequested();
            string reason = timeout.IsCancellationRequested ? $"no answer within {options.SilenceLimit.TotalSeconds:0.###} s" : e.Message;
            throw new EtcdException(StatusCode.Unavailable, address is null ? $"cannot reach the member at {peerUrl}: {reason}" : reason);
        }
    }

    private static async Task<ReadOnlyMemory<byte>> ReadResponseAsync(FrameReader reader, CancellationToken cancellation)
    {
        Frame frame;
        while (!reader.TryTake(out frame))
        {
            if (!await reader.FillAsync(cancellation))
            {
                throw new IOException("it closed the connection");
            }
        }

        var response = NumberedFrame.Read(frame);
        return response.Kind switch
        {
            FrameKind.Response => response.Body.ToArray(),
            FrameKind.Error => throw new EtcdException((StatusCode)response.Tag, Encoding.UTF8.GetString(response.Body.Span)),
            _ => throw new PeerProtocolException($"it answered with a frame of kind {(byte)frame.Kind}"),
        };
    }
}
