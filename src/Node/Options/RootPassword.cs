using System.Text;

namespace WebEtcd.Node.Options;

/// <summary>Reads and checks the file of --root-password-file. Error messages never repeat its content.</summary>
internal sealed class RootPassword(string file)
{
    /// <summary>Some images of etcd enable authentication with this variable. Using it would lock out the clients of a running cluster.</summary>
    public const string IgnoredVariable = "ETCD_ROOT_PASSWORD";

    /// <summary>The limit of bcrypt.</summary>
    private const int MaxBytes = 72;

    private const int MaxReadChars = 1024;

    private readonly Lazy<string> _password = new(() => Read(file));

    public string File => file;

    /// <summary>Reads the file only the first time, because a pipe is empty afterwards.</summary>
    /// <exception cref="IOException">The file cannot be read, or holds no usable password.</exception>
    public string Read() => _password.Value;

    /// <summary>Returns the text of the file without its byte order mark and the line ends behind it.</summary>
    /// <exception cref="IOException">The file cannot be read, or holds no usable password.</exception>
    public static string Read(string file)
    {
        string password = ReadStart(file).TrimEnd('\r', '\n');
        string? problem = password switch
        {
            "" => "is empty",
            _ when password.AsSpan().ContainsAny('\r', '\n') => "has more than one line",
            _ when password.AsSpan().ContainsAny('\0', '\uFFFD') => "is not text in UTF-8",
            _ when Encoding.UTF8.GetByteCount(password) > MaxBytes => $"holds a password of more than {MaxBytes} bytes",
            _ => null,
        };
        return problem is null ? password : throw new IOException($"{file} {problem}.");
    }

    public static IEnumerable<string> Check(NodeOptions options)
    {
        if (options.Security.RootPassword is not { } password)
        {
            return [];
        }

        if (options.Follow.IsOn)
        {
            return ["--root-password-file cannot be given with --follow: a standby cluster gets its users from its source."];
        }

        try
        {
            password.Read();
            return [];
        }
        catch (IOException error)
        {
            return [$"--root-password-file: {error.Message}"];
        }
    }

    /// <summary>A blank stays part of the password, since root may already have it. Editors do not show it, so it gets a warning.</summary>
    public static IEnumerable<string> Warnings(NodeOptions options)
    {
        try
        {
            return options.Security.RootPassword is { } source && source.Read() is var password && password != password.Trim()
                ? [$"--root-password-file: the password in {source.File} begins or ends with a blank, which is part of the password."]
                : [];
        }
        catch (IOException)
        {
            // Check reports the file.
            return [];
        }
    }

    private static string ReadStart(string file)
    {
        try
        {
            using var reader = new StreamReader(file);
            char[] text = new char[MaxReadChars];
            return new string(text, 0, reader.ReadBlock(text));
        }
        catch (UnauthorizedAccessException error)
        {
            throw new IOException(Directory.Exists(file) ? $"{file} is a directory." : error.Message, error);
        }
    }
}
