using System.Formats.Asn1;
using System.Security.Cryptography;

namespace WebEtcd.Node.Tls;

/// <summary>
/// The parsed content of files that belong together. They are read at each access, and parsed if they have changed: a certificate that is replaced on disk is used from the
/// next handshake on. If the new content is not valid, for instance since only one of two files has been replaced yet, the last valid content stays in use. Thread-safe.
/// </summary>
internal sealed class ReloadedFile<T>(IReadOnlyList<string> paths, Func<byte[][], T> parse, ILogger logger)
    where T : class
{
    private readonly Lock _lock = new();
    private byte[][] _lastContent = [];
    private string _lastFailure = "";
    private string _contentFailure = "";
    private T? _current;

    /// <exception cref="IOException">The files are not valid, and have never been valid since the start.</exception>
    public T Current
    {
        get
        {
            lock (_lock)
            {
                return Read();
            }
        }
    }

    /// <summary>Reads the files, and returns their names and why they cannot be used now; null if they can.</summary>
    /// <exception cref="IOException">The files are not valid, and have never been valid since the start.</exception>
    public string? Problem
    {
        get
        {
            lock (_lock)
            {
                Read();
                return _lastFailure.Length == 0 ? null : $"{FileNames}: {_lastFailure.TrimEnd('.')}";
            }
        }
    }

    private string FileNames => string.Join(" and ", paths);

    private T Read()
    {
        bool isNewContent = false;
        try
        {
            byte[][] content = [.. paths.Select(File.ReadAllBytes)];
            if (_current is not null && IsLastContent(content))
            {
                // A file that was missing may be back.
                _lastFailure = _contentFailure;
                return _current;
            }

            bool isFirst = _current is null;
            isNewContent = true;
            _lastContent = content;
            _current = parse(content);
            _lastFailure = _contentFailure = "";
            if (!isFirst)
            {
                TlsLog.Reloaded(logger, FileNames);
            }
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or CryptographicException or AsnContentException or ArgumentException)
        {
            if (_current is null)
            {
                throw new IOException($"cannot use {FileNames}: {e.Message}", e);
            }

            if (isNewContent)
            {
                _contentFailure = e.Message;
            }

            if (e.Message != _lastFailure)
            {
                _lastFailure = e.Message;
                TlsLog.NotReloaded(logger, FileNames, e.Message);
            }
        }

        return _current;
    }

    private bool IsLastContent(byte[][] content)
    {
        for (int i = 0; i < content.Length; i++)
        {
            if (!content[i].AsSpan().SequenceEqual(_lastContent[i]))
            {
                return false;
            }
        }

        return true;
    }
}
