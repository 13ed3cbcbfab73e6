using System.Net;

namespace WebEtcd.Client.Calls;

/// <summary>
/// Records in the <see cref="SendRecord"/> of a request that its body is being sent. The HTTP library reads the body only after it has a connection.
/// </summary>
internal sealed class SendRecorder(HttpMessageHandler connections) : DelegatingHandler(connections)
{
    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        if (SendRecord.Current is { } record && request.Content is { } body)
        {
            request.Content = new RecordedBody(body, record);
        }

        return base.SendAsync(request, cancellationToken);
    }

    private sealed class RecordedBody : HttpContent
    {
        private readonly HttpContent _body;
        private readonly SendRecord _record;

        public RecordedBody(HttpContent body, SendRecord record)
        {
            (_body, _record) = (body, record);
            foreach (KeyValuePair<string, IEnumerable<string>> header in body.Headers)
            {
                Headers.TryAddWithoutValidation(header.Key, header.Value);
            }
        }

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) => SerializeToStreamAsync(stream, context, CancellationToken.None);

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context, CancellationToken cancellationToken)
        {
            _record.MarkAsStarted();
            return _body.CopyToAsync(stream, context, cancellationToken);
        }

        protected override bool TryComputeLength(out long length)
        {
            length = 0;
            return false;
        }

        protected override void Dispose(bool disposing)
        {
            _body.Dispose();
            base.Dispose(disposing);
        }
    }
}

/// <summary>Records whether a request was sent. A write that failed before it was sent was not carried out, whatever its error is.</summary>
internal sealed class SendRecord
{
    private static readonly AsyncLocal<SendRecord?> CurrentRecord = new();
    private volatile bool _hasStartedSending;

    /// <summary>The record of the current asynchronous flow's request; null if the request is not recorded.</summary>
    public static SendRecord? Current => CurrentRecord.Value;

    /// <summary>True once sending of the body has begun. If false, the server cannot have carried out the request.</summary>
    public bool HasStartedSending => _hasStartedSending;

    /// <summary>Records the later requests of the calling asynchronous method.</summary>
    public void Start() => CurrentRecord.Value = this;

    public void MarkAsStarted() => _hasStartedSending = true;
}
