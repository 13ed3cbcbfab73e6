using System.Net.Security;
using System.Security.Cryptography;
using WebEtcd.Shared.Connections;

namespace WebEtcd.Client.Calls;

/// <summary>The client's certificate, with the intermediate certificates of its file. A renewed file is used within a second.</summary>
internal sealed class ClientCertificate
{
    private const int CheckMilliseconds = 1_000;
    private readonly string _certificateFile;
    private readonly string _keyFile;
    private readonly Lock _gate = new();
    private SslStreamCertificateContext _current;
    private FileContents _currentContents;
    private long _checkedAt;

    public ClientCertificate(string certificate, string key)
    {
        (_certificateFile, _keyFile, _checkedAt) = (certificate, key, Environment.TickCount64);
        try
        {
            _currentContents = ReadFiles();
            _current = Parse(_currentContents);
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or CryptographicException)
        {
            throw new ArgumentException($"the certificate {certificate} with the key {key} cannot be read: {error.Message}", error);
        }
    }

    /// <summary>The current certificate. Each renewal creates a new object.</summary>
    public SslStreamCertificateContext Current
    {
        get
        {
            lock (_gate)
            {
                if (Environment.TickCount64 - _checkedAt >= CheckMilliseconds)
                {
                    _checkedAt = Environment.TickCount64;
                    ReloadIfChanged();
                }

                return _current;
            }
        }
    }

    // Compares the contents, not the modification times: a copied file may keep the time of its original, and a Kubernetes volume replaces the folder behind its symbolic
    // links.
    private void ReloadIfChanged()
    {
        try
        {
            FileContents contents = ReadFiles();
            if (contents != _currentContents)
            {
                _current = Parse(contents);
                _currentContents = contents;
            }
        }
        catch (Exception error) when (error is IOException or UnauthorizedAccessException or CryptographicException)
        {
            // Probably only one of the two files has been renewed so far. Use the old certificate and key until the new ones match.
        }
    }

    private FileContents ReadFiles() => new(File.ReadAllText(_certificateFile), File.ReadAllText(_keyFile));

    private static SslStreamCertificateContext Parse(FileContents contents) => PemFiles.ParseWithKey(contents.Certificate, contents.Key);

    private sealed record FileContents(string Certificate, string Key);
}
