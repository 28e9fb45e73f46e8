//! A durable store on Tokio's multi-threaded scheduler. ../../README.md describes its interface and its bug.
use axum::extract::State;
use axum::http::{StatusCode, Uri};
use axum::routing::{get, put};
use axum::{Json, Router};
use std::{collections::HashMap, env, io, sync::Arc};
use tokio::fs::{self, File};
use tokio::sync::{Mutex, OwnedMutexGuard};
use tokio::{io::AsyncWriteExt, net::TcpListener};

const FILE: &str = "/data/store";

type Values = HashMap<String, i64>;
type Shared = State<Arc<Mutex<Values>>>;
type Answer = (StatusCode, Json<Option<i64>>);

#[derive(serde::Deserialize)]
struct Swap {
    from: i64,
    to: i64,
}

async fn sync_folder() -> io::Result<()> {
    File::open("/data").await?.sync_all().await
}

async fn save(values: &Values) -> io::Result<()> {
    let is_fixed = env::var("FIXED").is_ok_and(|text| !text.is_empty());
    let path = if is_fixed { "/data/store.new" } else { FILE };
    let mut file = File::create(path).await?;
    file.write_all(&serde_json::to_vec(values)?).await?;
    file.flush().await?;
    file.sync_all().await?;
    if path != FILE {
        fs::rename(path, FILE).await?;
    }
    sync_folder().await
}

/// A task of its own keeps the lock until the file is saved, even if the client hangs up.
async fn store(mut values: OwnedMutexGuard<Values>, uri: Uri, value: i64) -> Answer {
    let task = tokio::spawn(async move {
        let mut next = values.clone();
        next.insert(uri.path().into(), value);
        save(&next).await.map(|()| *values = next)
    });
    match task.await {
        Ok(Ok(())) => (StatusCode::OK, Json(Some(value))),
        _ => (StatusCode::INTERNAL_SERVER_ERROR, Json(None)),
    }
}

async fn list(State(values): Shared) -> Json<Vec<i64>> {
    let values = values.lock().await;
    let elements = values.iter().filter(|(key, _)| key.starts_with("/set/"));
    Json(elements.map(|(_, value)| *value).collect())
}

async fn read(State(values): Shared, uri: Uri) -> Answer {
    match values.lock().await.get(uri.path()) {
        Some(value) => (StatusCode::OK, Json(Some(*value))),
        None => (StatusCode::NOT_FOUND, Json(None)),
    }
}

async fn write(State(values): Shared, uri: Uri, Json(value): Json<i64>) -> Answer {
    store(values.lock_owned().await, uri, value).await
}

async fn swap(State(values): Shared, uri: Uri, Json(swap): Json<Swap>) -> Answer {
    let values = values.lock_owned().await;
    match values.get(uri.path()).copied() {
        Some(value) if value == swap.from => store(values, uri, swap.to).await,
        other => (StatusCode::CONFLICT, Json(other)),
    }
}

#[tokio::main(flavor = "multi_thread")]
async fn main() -> io::Result<()> {
    let values: Values = match fs::read(FILE).await {
        Ok(data) if !data.is_empty() => serde_json::from_slice(&data)?,
        Err(error) if error.kind() != io::ErrorKind::NotFound => return Err(error),
        _ => Values::new(),
    };
    sync_folder().await?;
    let routes = Router::new()
        .route("/set", get(list))
        .route("/set/{element}", put(write))
        .route("/registers/{key}", get(read).put(write).post(swap))
        .with_state(Arc::new(Mutex::new(values)));
    axum::serve(TcpListener::bind("0.0.0.0:8080").await?, routes).await
}
