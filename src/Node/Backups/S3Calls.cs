using System.Net;
using System.Security.Authentication;
using System.Xml;
using Amazon.Runtime;
using Amazon.S3;
using WebEtcd.Cli;

namespace WebEtcd.Node.Backups;

/// <summary>The deadlines of requests to a bucket. Each includes the library's retries and the whole answer.</summary>
internal static class S3Deadlines
{
    /// <summary>For aborting an upload, after a failure or at the end of the process.</summary>
    public static readonly TimeSpan Cleanup = TimeSpan.FromSeconds(10);

    /// <summary>For each of the library's three attempts to connect.</summary>
    public static readonly TimeSpan Connect = TimeSpan.FromSeconds(20);

    /// <summary>For the headers of a download. A gateway may fetch or scan the whole file first.</summary>
    public static readonly TimeSpan Headers = TimeSpan.FromMinutes(5);

    /// <summary>For listings and deletions.</summary>
    public static readonly TimeSpan Request = TimeSpan.FromSeconds(30);

    /// <summary>A download has no deadline, but must make progress within this time.</summary>
    public static readonly TimeSpan Progress = TimeSpan.FromMinutes(1);

    public static readonly TimeSpan Upload = TimeSpan.FromMinutes(5);

    /// <summary>Amazon may need minutes to join the parts of an upload.</summary>
    public static readonly TimeSpan Join = TimeSpan.FromMinutes(15);
}

/// <summary>Whether waiting can help after a failed request.</summary>
internal enum S3Trouble
{
    /// <summary>The store has given an answer that it would give again, or has accepted no connection for a minute.</summary>
    Lasting,

    /// <summary>The connection has failed, or the store reports a temporary error.</summary>
    Outage,

    /// <summary>The deadline has passed.</summary>
    Silence,
}

/// <summary>Sends requests to an S3 store, and converts its errors. Its own messages are not used, since they may quote the signed request.</summary>
/// <param name="address">The address of the file or folder, for error messages.</param>
internal sealed class S3Calls(S3Address address, S3Settings settings)
{
    private const string NoBucket = "NoSuchBucket";
    private const int MaxCodeCharacters = 50;

    public S3Address Address => address;

    public S3Settings Settings => settings;

    public static S3Trouble TroubleOf(IOException error) => error.Data[nameof(S3Trouble)] as S3Trouble? ?? S3Trouble.Lasting;

    /// <summary>Each request gets a new client, because temporary credentials may have been replaced since the last one.</summary>
    /// <inheritdoc cref="WaitAsync"/>
    public async Task<T> SendAsync<T>(Func<AmazonS3Client, CancellationToken, Task<T>> send, TimeSpan deadline, CancellationToken cancellation)
    {
        using AmazonS3Client client = S3Connection.Open(settings, address.Bucket);
        return await WaitAsync(timeout => send(client, timeout), deadline, cancellation);
    }

    /// <exception cref="FileNotFoundException">There is no such file.</exception>
    /// <exception cref="IOException">The store refuses the request, or does not answer.</exception>
    public async Task<T> WaitAsync<T>(Func<CancellationToken, Task<T>> call, TimeSpan deadline, CancellationToken cancellation)
    {
        using var timeout = new CancellationTokenSource(deadline, settings.Time);
        using var either = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, cancellation);
        try
        {
            return await call(either.Token);
        }
        catch (AmazonServiceException error) when (error.StatusCode != 0)
        {
            throw error switch
            {
                { StatusCode: HttpStatusCode.NotFound, ErrorCode: not (NoBucket or "NoSuchUpload") } =>
                    new FileNotFoundException($"{address} does not exist."),
                { ErrorCode: "InvalidObjectState" or "AccessDenied" } => Failure(Explain(error), new UnauthorizedAccessException()),
                { StatusCode: >= HttpStatusCode.InternalServerError or HttpStatusCode.RequestTimeout or HttpStatusCode.TooManyRequests } =>
                    Failure(Explain(error), S3Trouble.Outage),
                _ => Failure(Explain(error)),
            };
        }
        catch (XmlException)
        {
            // The endpoint is not an S3 API. It may be the web console of a store, which has another port.
            throw Failure("the answer is not from an S3 store");
        }
        catch (Exception error) when (error is ArgumentException or FormatException)
        {
            // The library follows a redirect only to a host of Amazon.
            throw Failure("the answer cannot be used; if the store redirects to another host, give that host as the endpoint");
        }
        catch (Exception error) when (error is TimeoutException or OperationCanceledException && !cancellation.IsCancellationRequested)
        {
            // Before the deadline, only the attempts to connect time out. They have taken a minute, so a further pause would not help.
            throw Failure("the store does not answer in time", timeout.IsCancellationRequested ? S3Trouble.Silence : S3Trouble.Lasting);
        }
        catch (IOException error)
        {
            cancellation.ThrowIfCancellationRequested();
            throw Failure($"the connection to the store broke: {error.Message.TrimEnd('.')}", S3Trouble.Outage);
        }
        catch (Exception error) when (error is AmazonServiceException or AmazonClientException or HttpRequestException)
        {
            HttpRequestException? cause = error as HttpRequestException ?? error.InnerException as HttpRequestException;
            string reason = cause switch
            {
                null => "the store cannot be reached",
                _ when cause.GetBaseException() is S3Certificate.RejectedException rejection => rejection.Message,

                // No request is sent before the handshake has ended, so its errors cannot quote one.
                { HttpRequestError: HttpRequestError.SecureConnectionError } => $"the store cannot be reached: {ErrorText.Of(cause).TrimEnd('.')}",

                // The runtime quotes the invalid line, which may be an echo of the request.
                { HttpRequestError: HttpRequestError.InvalidResponse } => "the answer is not valid HTTP",
                _ => $"the store cannot be reached: {cause.Message.TrimEnd('.')}",
            };
            bool isLasting = cause is { InnerException: AuthenticationException }
                or { HttpRequestError: HttpRequestError.InvalidResponse };
            throw Failure(reason, isLasting ? S3Trouble.Lasting : S3Trouble.Outage);
        }
    }

    /// <summary>The library's exception is left out, since it would be logged as well.</summary>
    public IOException Failure(string reason, UnauthorizedAccessException? refusal = null) => new($"{address}: {reason}.", refusal);

    public IOException Failure(string reason, S3Trouble trouble)
    {
        IOException failure = Failure(reason);
        failure.Data[nameof(S3Trouble)] = trouble;
        return failure;
    }

    /// <summary>The codes of errors that S3 passes on have a dot, such as <c>KMS.DisabledException</c>.</summary>
    private static bool IsOfCode(char character) => char.IsAsciiLetterOrDigit(character) || character == '.';

    private static string Explain(AmazonServiceException error)
    {
        string code = error.ErrorCode is { Length: > 0 and < MaxCodeCharacters } errorCode && errorCode.All(IsOfCode) ? errorCode : "";
        string answer = $"the store answers {(int)error.StatusCode}{(code.Length > 0 ? $" ({code})" : "")}";
        return (error.StatusCode, code) switch
        {
            (_, NoBucket) => "there is no such bucket",
            (_, "InvalidAccessKeyId" or "SignatureDoesNotMatch" or "InvalidToken" or "ExpiredToken") =>
                $"{answer}: it rejects the credentials",
            (_, "InvalidObjectState") => $"{answer}: the file is archived; restore it in the store first",
            (_, "RequestTimeTooSkewed") => $"{answer}: the clock of this machine differs too much from that of the store",
            (_, "AllAccessDisabled" or "AccountProblem" or "NotSignedUp") => $"{answer}: the account or the bucket is disabled",
            (_, "QuotaExceeded") => $"{answer}: the quota of the bucket is used up",
            (HttpStatusCode.Forbidden, "AccessDenied" or "Forbidden" or "") =>
                $"{answer}: the credentials lack a permission or are wrong, or a quota is used up",
            (HttpStatusCode.MovedPermanently, _) or (_, "AuthorizationHeaderMalformed") =>
                $"{answer}: the bucket is in another region; set --backup-s3-region, or --s3-region for a command",
            _ => answer,
        };
    }
}
