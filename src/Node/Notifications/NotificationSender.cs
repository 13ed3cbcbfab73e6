using System.Net.Http.Headers;
using System.Text;
using WebEtcd.Cli;
using WebEtcd.Node.Options;
using WebEtcd.Shared.Connections;
using WebEtcd.Shared.Findings;
using WebEtcd.Shared.Foundation;
using WebEtcd.Shared.Observation;

namespace WebEtcd.Node.Notifications;

/// <summary>Sends notifications to one URL, in the format that its service accepts. Thread-safe.</summary>
internal sealed partial class NotificationSender(Uri url, MessageFormat format, TimeProvider time, ILogger logger) : IDisposable
{
    /// <summary>Discord and Google Chat answer with the whole message.</summary>
    private const int MaxAnswerBytes = 64 * 1024;

    private static readonly TimeSpan AnswerTimeout = TimeSpan.FromSeconds(10);

    private readonly HttpClient _http = CreateClient();
    private readonly ReceiverAddress _address = new(url, format);
    private readonly Lock _gate = new();
    private MonotonicMoment? _acceptedAt;
    private volatile ReceiverClock? _receiverClock;
    private Failure? _failure;

    public IReadOnlyList<TimeSpan> RetryDelays { get; init; } =
        [TimeSpan.FromSeconds(2), TimeSpan.FromSeconds(10), TimeSpan.FromSeconds(30)];

    /// <summary>Whether to repeat notifications while their finding lasts: Alertmanager ends an alert that is not repeated.</summary>
    public bool MustRepeat => format == MessageFormat.Alertmanager;

    /// <summary>Whether the last answer was neither an acceptance nor a refusal. A chat might then show each repetition.</summary>
    public bool IsInDoubt
    {
        get
        {
            lock (_gate)
            {
                return _failure is { MayHaveArrived: true };
            }
        }
    }

    private DateTimeOffset? ReceiverNow => _receiverClock is { } clock ? clock.Date + clock.Read.Age : null;

    /// <summary>Adds the last result to this member's view. All users can read that, so it lacks the receiver's text.</summary>
    public MemberView AddTo(MemberView view)
    {
        lock (_gate)
        {
            return view with
            {
                NotifiedAt = _acceptedAt?.WallTime,
                NotificationFailure = _failure is { } failure
                    ? $"Messages to {url.Host} fail: {failure.Problem}. The first of them was “{failure.FirstTitle}”."
                    : "",
            };
        }
    }

    /// <summary>Sends a notification, and gives up after a few failed attempts, or as soon as it may have arrived.</summary>
    public async Task<NotificationResult> SendAsync(FindingNotice notification, Reporter reporter, CancellationToken cancellation)
    {
        foreach (TimeSpan delay in RetryDelays)
        {
            if (await SendOnceAsync(notification, reporter, cancellation) is { MayHaveArrived: true } delivery)
            {
                return delivery;
            }

            await Task.Delay(delay, time, cancellation);
        }

        return await SendOnceAsync(notification, reporter, cancellation);
    }

    public async Task<NotificationResult> SendOnceAsync(FindingNotice notification, Reporter reporter, CancellationToken cancellation)
    {
        NotificationResult delivery;
        try
        {
            using var timeout = new CancellationTokenSource(AnswerTimeout, time);
            using var timeoutOrCaller = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
            byte[] message = MessageWriter.Write(format, notification, reporter, time.GetUtcNow(), ReceiverNow);
            delivery = await PostAsync(message, timeoutOrCaller.Token);
        }
        catch (OperationCanceledException) when (!cancellation.IsCancellationRequested)
        {
            delivery = new NotificationResult(url.Host, $"it did not answer within {AnswerTimeout.TotalSeconds} seconds");
        }
        catch (Exception error) when (error is HttpRequestException or IOException)
        {
            delivery = new NotificationResult(url.Host, _address.Show(ErrorText.Of(error)).TrimEnd('.'));
        }

        Record(notification.Finding.Title, delivery);
        return delivery;
    }

    public void Dispose() => _http.Dispose();

    private static HttpClient CreateClient()
    {
        // A redirect turns the POST into a GET without the message, or takes the message to an address that the operator has not named.
        SocketsHttpHandler handler = HttpHandlers.Create();
        handler.AllowAutoRedirect = false;

        // Some receivers, such as Discord, may block a request that names no sender.
        return new HttpClient(handler) { DefaultRequestHeaders = { UserAgent = { new ProductInfoHeaderValue("WebEtcd", ApiVersion.WebEtcd) } } };
    }

    private void Record(string title, NotificationResult delivery)
    {
        string? problem = delivery.Problem;
        lock (_gate)
        {
            if (problem is not null && (_failure?.LastTitle, _failure?.Problem) != (title, problem))
            {
                NotDelivered(title, url.Host, problem);
            }

            _failure = problem is null ? null : new Failure(_failure?.FirstTitle ?? title, title, problem, delivery.MayHaveArrived);
            _acceptedAt = problem is null ? new MonotonicMoment(time) : null;
        }
    }

    private async Task<NotificationResult> PostAsync(byte[] message, CancellationToken cancellation)
    {
        // The message is not streamed, since simple receivers need a Content-Length.
        using var request = new HttpRequestMessage(HttpMethod.Post, _address.Target)
        {
            Headers = { Authorization = _address.Authorization },
            Content = new ByteArrayContent(message) { Headers = { ContentType = new MediaTypeHeaderValue("application/json", "utf-8") } },
        };
        using HttpResponseMessage response = await _http.SendAsync(request, HttpCompletionOption.ResponseHeadersRead, cancellation);
        if (response.Headers.Date is { } date && date.Year < DateTimeOffset.MaxValue.Year)
        {
            _receiverClock = new ReceiverClock(date, new MonotonicMoment(time));
        }

        await using Stream body = await response.Content.ReadAsStreamAsync(cancellation);
        byte[] bytes = new byte[MaxAnswerBytes];
        int length = await body.ReadAtLeastAsync(bytes, bytes.Length, throwOnEndOfStream: false, cancellation);
        string answer = Encoding.UTF8.GetString(bytes, 0, length).TrimStart('\uFEFF').Trim();
        int status = (int)response.StatusCode;
        string? problem = AnswerRules.FindProblem(format, status, answer);

        // Only the host: the path and query of a redirect often repeat the secret.
        string redirect = status / 100 == 3 && response.Headers.Location is { IsAbsoluteUri: true } other
            ? $"Location: {other.GetComponents(UriComponents.SchemeAndServer, UriFormat.UriEscaped)}/… "
            : "";
        return new NotificationResult(url.Host, problem, status, _address.Show(redirect + answer))
        {
            MayHaveArrived = AnswerRules.MayHaveArrived(status, answer),
        };
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The notification \"{Title}\" could not be delivered to {Host}: {Problem}")]
    private partial void NotDelivered(string title, string host, string problem);

    /// <summary>The Date header of the last answer.</summary>
    private sealed record ReceiverClock(DateTimeOffset Date, MonotonicMoment Read);

    /// <summary>The attempts since the last accepted message.</summary>
    private sealed record Failure(string FirstTitle, string LastTitle, string Problem, bool MayHaveArrived);
}

/// <summary>The result of sending a notification. It contains no secret of the URL.</summary>
/// <param name="Problem">Why it does not count as delivered, without a full stop; null if the receiver has accepted it.</param>
/// <param name="Status">0 if there was no answer.</param>
/// <param name="Answer">The beginning of the answer's body, as one line.</param>
internal sealed record NotificationResult(string Host, string? Problem, int Status = 0, string Answer = "")
{
    public bool IsAccepted => Problem is null;

    /// <summary>True for each accepted message too. See <see cref="AnswerRules.MayHaveArrived"/>.</summary>
    public bool MayHaveArrived { get; init; }
}
