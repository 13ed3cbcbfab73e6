using System.Buffers;
using Amazon;
using Amazon.Runtime;
using Amazon.Runtime.CredentialManagement;
using Amazon.S3;
using WebEtcd.Shared.Connections;

namespace WebEtcd.Node.Backups;

/// <summary>
/// Creates S3 clients. Keys and region come only from the environment or from a profile: the library's own search would end at the metadata service, whose keys belong
/// to the machine and not to this program.
/// </summary>
internal static class S3Connection
{
    private const string DefaultRegion = "us-east-1";
    /// <summary>Alibaba OSS and Tencent COS reject requests with the bucket in the path: the host name must contain it.</summary>
    private static readonly string[] HostsWithBucketInName = [".aliyuncs.com", ".myqcloud.com"];

    private const string MetadataVariable = "AWS_EC2_METADATA_DISABLED";

    private static readonly string[] EndpointVariables = ["AWS_ENDPOINT_URL_S3", "AWS_ENDPOINT_URL"];

    /// <summary>For a bucket without an endpoint: an error message if the environment names one. It omits the URL, which may have keys.</summary>
    /// <param name="flag">The flag that sets the endpoint.</param>
    public static string? FindIgnoredEndpoint(Func<string, string?> readVariable, string flag) =>
        Array.Find(EndpointVariables, name => !string.IsNullOrEmpty(readVariable(name))) is { } variable
            ? $"{variable} is set, but has no effect, so requests would go to Amazon. Give its URL as {flag}. For Amazon S3, unset the variable."
            : null;

    /// <exception cref="IOException">Keys, region or endpoint are missing.</exception>
    public static AmazonS3Client Open(S3Settings settings, string bucket)
    {
        if (settings.Endpoint is null && FindIgnoredEndpoint(ReadVariable, "--s3-endpoint (--backup-s3-endpoint for doctor)") is { } problem)
        {
            throw new IOException(problem);
        }

        // Without this, the library would also read other data from the metadata service, such as defaults for the machine.
        Environment.SetEnvironmentVariable(MetadataVariable, "true");
        CredentialProfile? profile = ReadProfile();
        return new AmazonS3Client(Credentials(profile), Configuration(settings, bucket, settings.Region ?? ReadVariable("AWS_REGION") ?? ReadVariable("AWS_DEFAULT_REGION") ?? profile?.Region?.SystemName));
    }

    private static AmazonS3Config Configuration(S3Settings settings, string bucket, string? region)
    {
        AmazonS3Config configuration = new()
        {
            DefaultConfigurationMode = DefaultConfigurationMode.Standard,
            RetryMode = RequestRetryMode.Standard,
            IgnoreConfiguredEndpointUrls = true,
            HttpClientFactory = new S3HttpClients(),

            // Compatible stores lack some of Amazon's checksums. Uploads have an MD5, which all of them support.
            RequestChecksumCalculation = RequestChecksumCalculation.WHEN_REQUIRED,
            ResponseChecksumValidation = ResponseChecksumValidation.WHEN_REQUIRED,
        };
        if (settings.Endpoint is { } endpoint)
        {
            bool hostHasBucket = endpoint.Host.StartsWith(bucket + ".", StringComparison.OrdinalIgnoreCase);
            configuration.ServiceURL = hostHasBucket ? new UriBuilder(endpoint) { Host = endpoint.Host[(bucket.Length + 1)..] }.Uri.AbsoluteUri : endpoint.AbsoluteUri;
            configuration.ForcePathStyle = !hostHasBucket && !HostsWithBucketInName.Any(host => endpoint.Host.EndsWith(host, StringComparison.OrdinalIgnoreCase));
            configuration.AuthenticationRegion = region ?? DefaultRegion;
        }
        else
        {
            configuration.RegionEndpoint = RegionEndpoint.GetBySystemName(
                region ?? throw new IOException("The region of the bucket is not known: give --backup-s3-region (--s3-region for a command), or AWS_REGION."));
        }

        return configuration;
    }

    private static AWSCredentials Credentials(CredentialProfile? profile)
    {
        if (ReadVariable("AWS_ACCESS_KEY_ID") is { } id && ReadVariable("AWS_SECRET_ACCESS_KEY") is { } secret)
        {
            return Credentials(id, secret, ReadVariable("AWS_SESSION_TOKEN"));
        }

        return profile?.Options is { AccessKey.Length: > 0, SecretKey.Length: > 0 } profileOptions
            ? Credentials(profileOptions.AccessKey, profileOptions.SecretKey, profileOptions.Token)
            : throw new IOException(
                "No credentials for the bucket: set AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, or add them to ~/.aws/credentials."
                + (ReadVariable("AWS_WEB_IDENTITY_TOKEN_FILE") is null ? "" : " A web identity (IRSA) is not supported."));
    }

    private static AWSCredentials Credentials(string id, string secret, string? token) =>
        string.IsNullOrEmpty(token) ? new BasicAWSCredentials(id, secret) : new SessionAWSCredentials(id, secret, token);

    /// <summary>Reads the profile from its file. Do not cache it, since temporary credentials are replaced in the file.</summary>
    private static CredentialProfile? ReadProfile()
    {
        try
        {
            return new SharedCredentialsFile().TryGetProfile(ReadVariable("AWS_PROFILE") ?? SharedCredentialsFile.DefaultProfileName, out CredentialProfile profile) ? profile : null;
        }
        catch (Exception error) when (error is AmazonClientException or InvalidDataException)
        {
            // The library's message quotes the invalid line, which may contain a secret.
            throw new IOException("The file with the credentials for the bucket (~/.aws/credentials or ~/.aws/config) is not valid.");
        }
    }

    private static string? ReadVariable(string name) => Environment.GetEnvironmentVariable(name) is { Length: > 0 } value ? value : null;

    /// <summary>Gives the library the program's rules for proxies and certificates. All S3 clients share the connections.</summary>
    private sealed class S3HttpClients : HttpClientFactory
    {
        private static readonly HttpClient Shared = Create();

        public override HttpClient CreateHttpClient(IClientConfig clientConfig) => Shared;

        public override bool UseSDKHttpClientCaching(IClientConfig clientConfig) => false;

        public override bool DisposeHttpClientsAfterUse(IClientConfig clientConfig) => false;

        private static HttpClient Create()
        {
            // The library follows redirects itself, since it must sign the request again.
            SocketsHttpHandler handler = HttpHandlers.Create();
            handler.AllowAutoRedirect = false;
            handler.ConnectTimeout = S3Deadlines.Connect;
            handler.SslOptions.RemoteCertificateValidationCallback = S3Certificate.Verify;

            // This timeout would end with the headers of an answer, so each request has a deadline instead.
            return new HttpClient(new WholeAnswers(handler)) { Timeout = Timeout.InfiniteTimeSpan };
        }
    }
}

/// <summary>Receives each answer but a download within its request. The library would read some of them without a deadline.</summary>
internal sealed class WholeAnswers(HttpMessageHandler inner) : DelegatingHandler(inner)
{
    /// <summary>A page of a listing has 1,000 names of up to 1 KiB.</summary>
    private const int MaxBytes = 16 << 20;

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        HttpResponseMessage response = await base.SendAsync(request, cancellationToken);
        try
        {
            bool isDownload = request.Headers.Contains("Range") && response.IsSuccessStatusCode;
            await (isDownload ? Task.CompletedTask : response.Content.LoadIntoBufferAsync(MaxBytes, cancellationToken));
            return response;
        }
        catch
        {
            response.Dispose();
            throw;
        }
    }
}

/// <summary>Endpoint and region of an S3 store. Keys come from the environment or a profile.</summary>
/// <param name="Endpoint">URL of a compatible store, such as MinIO; null for Amazon S3.</param>
/// <param name="Region">Region of the bucket; null for the region of the environment or the profile.</param>
internal sealed record S3Settings(Uri? Endpoint, string? Region)
{
    /// <summary>Measures the <see cref="S3Deadlines">deadlines</see>.</summary>
    public TimeProvider Time { get; init; } = TimeProvider.System;

    /// <summary>Set only by <see cref="IBackupPlace.WithPauses"/>.</summary>
    public DownloadPauses? Pauses { get; init; }
}

/// <summary>A bucket, and a folder or file in it: <c>s3://bucket/folder</c>.</summary>
/// <param name="Path">Path of the folder or file, without slashes at its ends; empty for the bucket itself.</param>
internal sealed record S3Address(string Bucket, string Path)
{
    private const string Scheme = "s3://";
    private const int MinBucketCharacters = 3;
    private const int MaxBucketCharacters = 63;

    // An @ or a colon is not allowed, since it may separate a secret, and messages show addresses.
    private static readonly SearchValues<char> BucketCharacters = SearchValues.Create("abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789.-_");

    public static bool IsS3(string text) => text.StartsWith(Scheme, StringComparison.OrdinalIgnoreCase);

    /// <summary>Parses an address; null if it is not valid.</summary>
    public static S3Address? Parse(string text)
    {
        if (!IsS3(text))
        {
            return null;
        }

        string[] parts = text[Scheme.Length..].Split('/', 2);
        string path = parts.Length == 2 ? parts[1].Trim('/') : "";
        return parts[0].Length is >= MinBucketCharacters and <= MaxBucketCharacters && !parts[0].AsSpan().ContainsAnyExcept(BucketCharacters) && !path.Contains("//", StringComparison.Ordinal)
            ? new S3Address(parts[0], path)
            : null;
    }

    public S3Address Inner(string name) => this with { Path = Path.Length == 0 ? name : $"{Path}/{name}" };

    public override string ToString() => Path.Length == 0 ? Scheme + Bucket : $"{Scheme}{Bucket}/{Path}";
}
