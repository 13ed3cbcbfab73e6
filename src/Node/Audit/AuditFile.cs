using System.Globalization;
using Microsoft.Win32.SafeHandles;
using WebEtcd.Shared.Foundation;

namespace WebEtcd.Node.Audit;

/// <summary>
/// The file of the audit log, readable only by its owner. Each line is whole: the file is rotated between two lines, and a line that was written only in part,
/// because the disk was full, is removed. If another program moves or deletes the file, it is created again. If another program truncates it, the next line is
/// written at its end.
/// </summary>
internal sealed partial class AuditFile : IAuditOutput
{
    private const string TimeFormat = "yyyy-MM-ddTHH-mm-ss.fff";
    private const byte EndOfLine = (byte)'\n';

    private readonly string _path;
    private readonly long _maxBytes;
    private readonly int _maxRotatedFiles;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;
    private FileStream? _file;
    private bool _endsWithIncompleteLine;
    private bool _hasOtherWriter;

    /// <summary>Length of the file after the last write of this process.</summary>
    private long _expectedLength;

    /// <summary>Size at which the file is rotated next. Increased when rotation fails.</summary>
    private long _rotationBytes;

    /// <param name="path">Path of the current file. Rotated files get a timestamp, as in <c>audit-2030-01-31T14-02-11.250.log</c>.</param>
    /// <param name="maxBytes">Size at which the file is rotated; 0 to never rotate it.</param>
    /// <param name="maxRotated">Maximum number of rotated files to keep; 0 to keep all.</param>
    public AuditFile(string path, long maxBytes, int maxRotated, TimeProvider time, ILogger logger)
    {
        // Write and rotate the target of a symbolic link, and keep the link.
        _path = Path.GetFullPath((File.Exists(path) ? File.ResolveLinkTarget(path, returnFinalTarget: true)?.FullName : null) ?? path);
        (_maxBytes, _rotationBytes, _maxRotatedFiles, _time, _logger) = (maxBytes, maxBytes, maxRotated, time, logger);
    }

    /// <summary>Tries to open the file, creating it and its directories if necessary.</summary>
    /// <returns>An error message about the flag; null if the file can be written.</returns>
    public static string? Check(string path)
    {
        if (Directory.Exists(path))
        {
            return $"--audit-log {path} is a directory; name a file in it.";
        }

        try
        {
            using FileStream file = Open(Path.GetFullPath(path));
            return file.CanSeek ? null : $"--audit-log {path} is not a regular file; use - for standard output.";
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException or ArgumentException or NotSupportedException)
        {
            return $"--audit-log {path} cannot be written: {e.Message}";
        }
    }

    public int Append(ReadOnlySpan<byte> lines)
    {
        SafeFileHandle handle = OpenCurrent();
        long length = RandomAccess.GetLength(handle);
        if (length > _expectedLength && !_hasOtherWriter)
        {
            _hasOtherWriter = true;
            LogOtherWriter(_path);
        }

        int fittingBytes = _maxBytes == 0 ? lines.Length : LengthOfWholeLines(lines, _rotationBytes - length);
        if (fittingBytes == 0 && length > 0 && TryRotate())
        {
            return Append(lines);
        }

        ReadOnlySpan<byte> nextLines = fittingBytes > 0 ? lines[..fittingBytes] : lines[..(lines.IndexOf(EndOfLine) + 1)];
        try
        {
            if (_endsWithIncompleteLine && length > 0)
            {
                RandomAccess.Write(handle, [EndOfLine], length);
                length++;
            }

            _endsWithIncompleteLine = false;
            RandomAccess.Write(handle, nextLines, length);
            _expectedLength = length + nextLines.Length;
            return nextLines.Length;
        }
        catch (IOException)
        {
            RemoveIncompleteLine(handle, length);
            throw;
        }
    }

    public void Dispose() => Close();

    private static FileStream Open(string path)
    {
        Directory.CreateDirectory(Path.GetDirectoryName(path)!);
        var options = new FileStreamOptions { Mode = FileMode.OpenOrCreate, Access = FileAccess.ReadWrite, Share = FileShare.ReadWrite | FileShare.Delete, BufferSize = 0 };
        if (!OperatingSystem.IsWindows())
        {
            options.UnixCreateMode = UnixFileMode.UserRead | UnixFileMode.UserWrite;
        }

        return new FileStream(path, options);
    }

    /// <summary>Returns the file that currently has the configured name, and opens it if necessary.</summary>
    private SafeFileHandle OpenCurrent()
    {
        // A replaced file has another creation time. File systems without creation times report the last change instead, which only this process makes.
        if (_file is not null && File.GetCreationTimeUtc(_path) != File.GetCreationTimeUtc(_file.SafeFileHandle))
        {
            Close();
        }

        if (_file is null)
        {
            _file = Open(_path);
            _rotationBytes = _maxBytes;
            _expectedLength = RandomAccess.GetLength(_file.SafeFileHandle);
            Span<byte> lastByte = [EndOfLine];
            _ = _expectedLength > 0 ? RandomAccess.Read(_file.SafeFileHandle, lastByte, _expectedLength - 1) : 0;

            // If the last byte is not a newline, the previous process was killed while it wrote a line.
            _endsWithIncompleteLine = lastByte[0] != EndOfLine;
        }

        return _file.SafeFileHandle;
    }

    /// <summary>Renames the full file. False if this fails; then the file may grow.</summary>
    private bool TryRotate()
    {
        (string directory, string name, string extension) = SplitPath();
        try
        {
            DateTimeOffset now = _time.GetUtcNow();
            while (File.Exists(RotatedPath(now)))
            {
                now = now.AddMilliseconds(1);
            }

            File.Move(_path, RotatedPath(now));
            Close();
            DeleteOldest(directory, name, extension);
            return true;
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // A file that is too large is better than missing lines.
            _rotationBytes += _maxBytes;
            LogCannotRotate(_path, e.Message);
            return false;
        }

        string RotatedPath(DateTimeOffset rotatedAt) => Path.Combine(directory, $"{name}-{rotatedAt.ToString(TimeFormat, CultureInfo.InvariantCulture)}{extension}");
    }

    private void DeleteOldest(string directory, string name, string extension)
    {
        if (_maxRotatedFiles == 0)
        {
            return;
        }

        // Files that are dated in the future would displace every new one.
        DateTimeOffset now = _time.GetUtcNow();
        string[] rotatedFiles =
        [
            .. Directory.EnumerateFiles(directory, $"{name}-*{extension}")
                .Where(file => RotatedAt(Path.GetFileName(file), name, extension) is { } rotatedAt && !WallClock.IsInFuture(rotatedAt, now))
                .Order(StringComparer.Ordinal),
        ];
        foreach (string oldest in rotatedFiles.SkipLast(_maxRotatedFiles))
        {
            try
            {
                File.Delete(oldest);
            }
            catch (Exception e) when (e is IOException or UnauthorizedAccessException)
            {
                LogCannotDelete(oldest, e.Message);
            }
        }
    }

    /// <summary>The time in the name of a rotated file; null for other files, which may have a similar name and must not be deleted.</summary>
    private static DateTimeOffset? RotatedAt(string file, string name, string extension) =>
        file.Length == name.Length + 1 + TimeFormat.Length + extension.Length
        && DateTimeOffset.TryParseExact(
            file.AsSpan(name.Length + 1, TimeFormat.Length), TimeFormat, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out DateTimeOffset at)
            ? at
            : null;

    private (string Directory, string Name, string Extension) SplitPath() =>
        (Path.GetDirectoryName(_path)!, Path.GetFileNameWithoutExtension(_path), Path.GetExtension(_path));

    /// <summary>Returns the length of the whole lines that fit into the free space.</summary>
    private static int LengthOfWholeLines(ReadOnlySpan<byte> lines, long freeBytes) =>
        freeBytes >= lines.Length ? lines.Length : freeBytes <= 0 ? 0 : lines[..(int)freeBytes].LastIndexOf(EndOfLine) + 1;

    private void RemoveIncompleteLine(SafeFileHandle handle, long length)
    {
        try
        {
            RandomAccess.SetLength(handle, length);
        }
        catch (IOException)
        {
            // The incomplete line is detected when the file is opened again.
        }

        Close();
    }

    private void Close()
    {
        _file?.Dispose();
        _file = null;
    }

    [LoggerMessage(Level = LogLevel.Warning, Message = "The audit log {Path} has reached its maximum size but cannot be rotated, and keeps growing: {Reason}")]
    private partial void LogCannotRotate(string path, string reason);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Another process writes to the audit log {Path}, which can damage the lines of both processes: use a separate file for each member")]
    private partial void LogOtherWriter(string path);

    [LoggerMessage(Level = LogLevel.Warning, Message = "The rotated audit log {Path} cannot be deleted: {Reason}")]
    private partial void LogCannotDelete(string path, string reason);
}
