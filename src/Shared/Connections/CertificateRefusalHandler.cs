using System.Collections.Concurrent;
using System.Net.Security;

namespace WebEtcd.Shared.Connections;

/// <summary>
/// Recognizes a member that has shown a trusted certificate, and has then ended the connection without any answer. That member runs,
/// and has probably refused the client's certificate. The errors of the runtime cannot show this: a refusal arrives as an alert, a
/// reset or an early end, during the handshake or after it. The exception keeps its type and causes, and only gets a hint. Thread-safe.
/// </summary>
internal sealed class CertificateRefusalHandler : DelegatingHandler
{
    private const string HintKey = "WebEtcd.CertificateRefusal";

    /// <summary>A handshake runs in the context of the request that has caused it.</summary>
    private static readonly AsyncLocal<Handshake?> s_handshake = new();

    /// <summary>The last connection to each host and port.</summary>
    private readonly ConcurrentDictionary<string, ObservedStream> _connections = new();

    private readonly string _hint;

    /// <param name="transport">Fully configured, with TLS options that no other handler uses.</param>
    /// <param name="certificateFile">The client's certificate; null if it has none.</param>
    /// <param name="step">How to give the client a certificate.</param>
    public CertificateRefusalHandler(SocketsHttpHandler transport, string? certificateFile, string step)
        : base(transport)
    {
        _hint = string.IsNullOrEmpty(certificateFile)
            ? $"The member may require a client certificate: {step}. Its log has the reason."
            : $"The member may have refused the certificate {certificateFile}: its log has the reason.";

        if (transport.SslOptions.RemoteCertificateValidationCallback is { } verify)
        {
            transport.SslOptions.RemoteCertificateValidationCallback = (stream, certificate, chain, errors) =>
            {
                Handshake handshake = s_handshake.Value ?? new Handshake();

                // The certificate of a proxy comes first, and the check of the member's may throw.
                handshake.IsTrusted = false;
                return handshake.IsTrusted = verify(stream, certificate, chain, errors);
            };
        }

        Func<SocketsHttpPlaintextStreamFilterContext, CancellationToken, ValueTask<Stream>>? filter = transport.PlaintextStreamFilter;
        transport.PlaintextStreamFilter = async (context, cancellation) =>
        {
            Stream stream = filter is null ? context.PlaintextStream : await filter(context, cancellation).ConfigureAwait(false);
            return context.PlaintextStream is SslStream
                ? _connections[AuthorityOf(context.InitialRequestMessage)] = new ObservedStream(stream)
                : stream;
        };
    }

    /// <summary>Returns the sentences that explain an error or one of its causes; null if it is no such refusal.</summary>
    public static string? FindHint(Exception? error) => error is null ? null : error.Data[HintKey] as string ?? FindHint(error.InnerException);

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        Handshake handshake = s_handshake.Value = new Handshake();
        try
        {
            return await base.SendAsync(request, cancellationToken).ConfigureAwait(false);
        }
        catch (Exception error) when (IsRefusal(error, request, handshake))
        {
            error.Data[HintKey] = _hint;
            throw;
        }
    }

    private static string AuthorityOf(HttpRequestMessage request) => request.RequestUri?.Authority ?? "";

    private bool IsRefusal(Exception error, HttpRequestMessage request, Handshake handshake) => error switch
    {
        OperationCanceledException => false,
        HttpRequestException { HttpRequestError: HttpRequestError.ConnectionError or HttpRequestError.NameResolutionError } => false,
        HttpRequestException { HttpRequestError: HttpRequestError.SecureConnectionError } => handshake.IsTrusted,
        _ => _connections.TryGetValue(AuthorityOf(request), out ObservedStream? connection) && connection.HasEndedUnanswered,
    };

    private sealed class Handshake
    {
        public bool IsTrusted { get; set; }
    }

    /// <summary>The decrypted bytes of a connection. In HTTP/2, the server's settings are its first answer.</summary>
    private sealed class ObservedStream(Stream inner) : Stream
    {
        private volatile bool _isAnswered;
        private volatile bool _hasEnded;
        private volatile bool _isDisposed;

        public bool HasEndedUnanswered => _hasEnded && !_isAnswered;

        public override bool CanRead => inner.CanRead;

        public override bool CanWrite => inner.CanWrite;

        public override bool CanSeek => false;

        public override long Length => throw new NotSupportedException();

        public override long Position { get => throw new NotSupportedException(); set => throw new NotSupportedException(); }

        public override ValueTask<int> ReadAsync(Memory<byte> buffer, CancellationToken cancellationToken = default) =>
            _isAnswered ? inner.ReadAsync(buffer, cancellationToken) : ReadFirstAsync(buffer, cancellationToken);

        public override ValueTask WriteAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellationToken = default) =>
            _isAnswered ? inner.WriteAsync(buffer, cancellationToken) : WriteFirstAsync(buffer, cancellationToken);

        public override Task FlushAsync(CancellationToken cancellationToken) => inner.FlushAsync(cancellationToken);

        public override void Flush() => inner.Flush();

        public override int Read(byte[] buffer, int offset, int count) => inner.Read(buffer, offset, count);

        public override void Write(byte[] buffer, int offset, int count) => inner.Write(buffer, offset, count);

        public override long Seek(long offset, SeekOrigin origin) => throw new NotSupportedException();

        public override void SetLength(long value) => throw new NotSupportedException();

        protected override void Dispose(bool disposing)
        {
            _isDisposed = true;
            if (disposing)
            {
                inner.Dispose();
            }

            base.Dispose(disposing);
        }

        private async ValueTask<int> ReadFirstAsync(Memory<byte> buffer, CancellationToken cancellation)
        {
            try
            {
                int length = await inner.ReadAsync(buffer, cancellation).ConfigureAwait(false);
                _isAnswered = length > 0;

                // A read into an empty buffer only waits for data.
                if (length == 0 && !buffer.IsEmpty)
                {
                    OnEnded();
                }

                return length;
            }
            catch (IOException)
            {
                OnEnded();
                throw;
            }
        }

        private async ValueTask WriteFirstAsync(ReadOnlyMemory<byte> buffer, CancellationToken cancellation)
        {
            try
            {
                await inner.WriteAsync(buffer, cancellation).ConfigureAwait(false);
            }
            catch (IOException)
            {
                OnEnded();
                throw;
            }
        }

        /// <summary>A connection that the client has given up was not ended by the member.</summary>
        private void OnEnded()
        {
            if (!_isDisposed)
            {
                _hasEnded = true;
            }
        }
    }
}
